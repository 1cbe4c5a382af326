package oracle

import (
	"fmt"
	"strconv"
)

func (v *verifier) topicInfo(s sample) {
	v.requireValueOne(s)
	name := s.labels["topic"]
	if !internal(name) && len(v.truth().incarnations(name, v.s, v.e)) == 0 {
		v.wrong(s, "nothing: the topic did not exist", "nonexistent topic is exported")
	}
}

func (v *verifier) brokerInfo(s sample) {
	v.requireValueOne(s)
	for _, b := range v.truth().brokerSet.brokers {
		if s.labels["broker"] == strconv.Itoa(int(b)) {
			return
		}
	}
	v.wrong(s, fmt.Sprint(v.truth().brokerSet.brokers), "nonexistent broker is exported")
}

// requireValueOne checks that an info or state metric has the value 1.
func (v *verifier) requireValueOne(s sample) {
	if s.value != 1 {
		v.wrong(s, "1", "an info metric is not 1")
	}
}
