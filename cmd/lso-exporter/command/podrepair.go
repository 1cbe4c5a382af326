package command

import (
	"slices"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// planFlags returns the flags of a repair that select and decide, without those that apply it.
func planFlags(parsed *kingpin.ParseContext) (flags []advice.Flag) {
	for _, element := range parsed.Elements {
		clause, isFlag := element.Clause.(*kingpin.FlagClause)
		if !isFlag {
			continue
		}
		switch model := clause.Model(); {
		case slices.Contains([]string{"credentials", "backup", "execute"}, model.Name):
		case model.IsBoolFlag() && *element.Value == "true":
			flags = append(flags, advice.Flag{Name: "--" + model.Name})
		case *element.Value == "": // without the equals sign, it would take the next argument
			flags = append(flags, advice.Flag{Name: "--" + model.Name + "="})
		default:
			flags = append(flags, advice.Flag{Name: "--" + model.Name, Value: config.MaskFlag(model.Name, *element.Value)})
		}
	}
	return flags
}

// timedFile names a new backup.
func timedFile(prefix string) string {
	return prefix + "-" + time.Now().UTC().Format("20060102-150405") + ".jsonl"
}

// applyInPod returns the text of the two commands that apply a plan through kubectl. The second
// command reads the backup back, which proves that a complete copy exists outside the pod.
func applyInPod(c config.Config, flags []advice.Flag, unfenced bool) string {
	commands := advice.Commands{Container: monitor.Container(c)}.AtProof()
	file := timedFile("repair")
	text, redirect, inputs := "To apply the plan, run these two commands in a POSIX shell.", "", file
	if c.Kafka.Authenticates() {
		const credentials = "admin.properties"
		text += " " + credentials + " is your file of client properties, for a principal that may repair."
		redirect, inputs = " < "+credentials, credentials+" "+file
		flags = append(flags, advice.Flag{Name: "--credentials", Value: standardStream})
	}
	flags = append(flags, advice.Flag{Name: "--backup", Value: standardStream})
	text += "\n1. Save the records and their proof on your machine:\n"
	text += "   " + advice.IntoNewFile(commands.Line("repair", flags...)+redirect, advice.HasEndLine, file) + "\n"
	text += "2. Repair. If this is interrupted, repeat only this command:\n"
	if unfenced {
		text += "   Stop the producers only now. If that ends this pod, name any other pod with an exporter of the cluster.\n"
		flags = append(flags, advice.Flag{Name: "--producer-stopped"})
	}
	return text + "   cat " + inputs + " | " + commands.Line("repair", append(flags, advice.Flag{Name: "--execute"})...) + "\n"
}
