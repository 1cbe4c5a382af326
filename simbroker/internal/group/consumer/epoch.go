package consumer

import "github.com/lso-exporter/lso-exporter/simbroker/internal/group/assignment"

// raiseEpoch bumps the group epoch if must is set or the topic metadata has
// changed.
func (p Protocol) raiseEpoch(d *draft, must bool) {
	if hash := assignment.Hash(d.allTopics(), p.Env.Topics); must || hash != d.metadataHash {
		d.emit(epochRecord(d.id, d.epoch+1, hash))
	}
}
