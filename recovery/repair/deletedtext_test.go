package repair

import (
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/recovery/restore"
)

// A plan finds a repeated passage by its wording, and restore must advise the same as repair.
func TestMessagesOnDeletedRecordsShareTheirAdvice(t *testing.T) {
	for passage, messages := range map[string][]error{
		adviceWithoutBackup:      {errDeleted, errMarkerGone},
		produceAgain:             {ErrOriginalsGone},
		ifWronglyAborted:         {errAbortedAndDeleted},
		restore.AdviceWithBackup: {errDeletedWithBackup, errMarkerGoneWithBackup},
		restore.ForDeleted:       {errDeletedWithBackup, errOriginalsGoneWithBackup},
	} {
		for _, message := range messages {
			if !strings.Contains(message.Error(), passage) {
				t.Errorf("the message %q lacks %q", message, passage)
			}
		}
	}
}
