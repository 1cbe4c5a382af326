package repair

import (
	"errors"

	"github.com/lso-exporter/lso-exporter/internal/manual"
)

// This file has the messages on deleted records. Each is written out, so that it can be read and searched
// for. Those without a backup name no restore command, because a repair after the deletion has saved a
// file that lacks the records.

var deletedRecordsGuide = manual.URL("reference/repair-cases.md#deleted-records")

// Nothing shows how the records ended.
var (
	errDeleted = errors.New("retention or compaction has deleted records, so Kafka cannot show whether they were delivered; " +
		"if a repair has delivered these records, or the application aborted them, nothing more is needed. " +
		"Otherwise check whether consumers received them, because sending them again would then duplicate them. " +
		"If they did not, have the application produce them again. " +
		"Only a backup that was saved before the deletion can deliver them instead, as described in " + deletedRecordsGuide)

	errDeletedWithBackup = errors.New("retention or compaction has deleted records, so Kafka cannot show whether they were delivered; " +
		"if a repair has delivered these records, or the application aborted them, do not restore them. " +
		"Otherwise check whether consumers received them, because a restore would then duplicate them. " +
		"If they did not, run restore --include deleted (select only their partition, with --source-topic and --source-partition) with this backup, " +
		"and add --include unknown if only the application's log shows their commit")
)

// The records were aborted.
var (
	// ErrOriginalsGone refuses committed records that neither Kafka nor a known backup has.
	ErrOriginalsGone = &Refusal{"originals_gone", "these committed records were aborted, and Kafka has deleted them since; " +
		"if consumers need them, have the application produce them again. " +
		"Only a backup that was saved before the deletion can deliver them instead, as described in " + deletedRecordsGuide + ". " +
		"Otherwise give them up with --accept-loss"}

	errOriginalsGoneWithBackup = &Refusal{ErrOriginalsGone.Code, "these committed records were aborted, and Kafka has deleted them since; " +
		"deliver them from the earlier command's backup with restore --include deleted (select only their partition, with --source-topic and --source-partition), " +
		"adding --include unknown if it is the backup of an --abort, or give them up with --accept-loss"}

	errAbortedAndDeleted = errors.New("an earlier command has aborted these records without copies, and Kafka has deleted them since. " +
		"If the application committed them, and no repair has listed them as delivered, deliver that command's backup with " +
		"restore --include deleted --include unknown (select only their partition, with --source-topic and --source-partition). " +
		"If that command saved no records, have the application produce them again")
)

// The marker that ended the records is gone too.
var (
	errMarkerGone = &Refusal{ErrOriginalsGone.Code, "these committed records hung, and Kafka has deleted them since; " +
		"if a repair has delivered these records, or the application aborted them, nothing more is needed. " +
		"Otherwise check whether consumers received them, because sending them again would then duplicate them. " +
		"If they did not, have the application produce them again. " +
		"Only a backup that was saved before the deletion can deliver them instead, as described in " + deletedRecordsGuide}

	errMarkerGoneWithBackup = &Refusal{ErrOriginalsGone.Code, "these committed records hung, and Kafka has deleted them since; " +
		"if a repair has delivered these records, or the application aborted them, do not restore them. " +
		"Otherwise check whether consumers received them, because a restore would then duplicate them. " +
		"If they did not, run restore --include deleted (select only their partition, with --source-topic and --source-partition) with this backup, " +
		"and add --include unknown if only the application's log shows their commit"}

	errRecreated = &Refusal{ErrOriginalsGone.Code, "the topic was re-created or truncated since the backup; " +
		"if a repair has delivered these records, or the application aborted them, do not restore them. " +
		"Otherwise check whether consumers received them, because a restore would then duplicate them. " +
		"If they belong in the new log, run restore --include recreated"}
)

// Passages of the messages above that a plan prints alone, or shortens when they recur. The same goes
// for restore.AdviceWithBackup. A test keeps the wording equal.
var (
	adviceWithoutBackup = "if a repair has delivered these records, or the application aborted them, nothing more is needed. " +
		"Otherwise check whether consumers received them, because sending them again would then duplicate them. " +
		"If they did not, " + produceAgain

	produceAgain = "have the application produce them again. " +
		"Only a backup that was saved before the deletion can deliver them instead, as described in " + deletedRecordsGuide

	ifWronglyAborted = "If the application committed them, and no repair has listed them as delivered, deliver that command's backup with " +
		"restore --include deleted --include unknown (select only their partition, with --source-topic and --source-partition). " +
		"If that command saved no records, have the application produce them again"
)
