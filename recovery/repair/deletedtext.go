package repair

import (
	"errors"

	"github.com/lso-exporter/lso-exporter/internal/manual"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
)

// The advice on deleted records that no backup is known to have. It names no restore command, because a
// repair after the deletion has saved a file without them.
var (
	produceAgain = "have the application produce them again. Only a backup that was saved before the deletion can deliver them instead, as described in " +
		manual.URL("guides/repair.md#deleted-records")
	ifUnsaved = "if a repair has delivered these records, or the application aborted them, nothing more is needed. " +
		"Otherwise check whether consumers received them, because sending them again would then duplicate them. If they did not, " + produceAgain
)

// ifSaved is the advice on deleted records that the command's backup has.
const ifSaved = restore.IfRepaired + ". " + restore.IfLost

const (
	recordsDeleted   = "retention or compaction has deleted records, so Kafka cannot show whether they were delivered; "
	ifWronglyAborted = "If the application committed them, and no repair has listed them as delivered, deliver that command's backup with " + restore.ForUnknownAndDeleted +
		". If that command saved no records, have the application produce them again"
	originalsDeleted = "these committed records were aborted, and Kafka has deleted them since; "
	markerDeleted    = "these committed records hung, and Kafka has deleted them since; "
)

var (
	ErrOriginalsGone      = &Refusal{"originals_gone", originalsDeleted + "if consumers need them, " + produceAgain + ". Otherwise give them up with --accept-loss"}
	errDeleted            = errors.New(recordsDeleted + ifUnsaved)
	errSavedDeleted       = errors.New(recordsDeleted + ifSaved)
	errAbortedAndDeleted  = errors.New("an earlier command has aborted these records without copies, and Kafka has deleted them since. " + ifWronglyAborted)
	errMarkerGone         = &Refusal{ErrOriginalsGone.Code, markerDeleted + ifUnsaved}
	errSavedMarkerGone    = &Refusal{ErrOriginalsGone.Code, markerDeleted + ifSaved}
	errSavedOriginalsGone = &Refusal{ErrOriginalsGone.Code, originalsDeleted + "deliver them from the earlier command's backup with " + restore.ForDeleted +
		", adding --include unknown if it is the backup of an --abort, or give them up with --accept-loss"}
	errRecreated = &Refusal{ErrOriginalsGone.Code, "the topic was re-created or truncated since the backup; " + restore.IfRepaired +
		". Otherwise check whether consumers received them, because a restore would then duplicate them. If they belong in the new log, run restore --include recreated"}
)
