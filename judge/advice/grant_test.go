package advice

import "testing"

func TestAPermissionHasTheNameOfItsService(t *testing.T) {
	read := Permission{"Read", "--topic"}
	if iam, other := IAM.Name(read), External.Name(read); iam != "kafka-cluster:ReadData" || other != "Read" {
		t.Errorf("got %s and %s", iam, other)
	}
}
