package command

import (
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
)

// addSpellings offers the alias and the negations that the examples use. kingpin omits both.
const addSpellings = `sed -e 's/^--kafka.brokers$/& --bootstrap-server/' -e 's/^--\(collector\..*\)/& --no-\1/'`

// completionScripts ask the binary for candidates, so they stay valid after an upgrade.
// They pass only the command's name: kingpin's own scripts also pass the unfinished word,
// which is a usage error. Anything that is no command or flag completes as a file.
var completionScripts = map[string]string{
	"bash": `_lso_exporter() {
  local current=${COMP_WORDS[COMP_CWORD]} command=() word
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    [[ $word =~ ^[a-z]+$ ]] || break
    command+=("$word")
  done
  if [[ $current == -* ]]; then
    command+=(--)
  elif ((${#command[@]} < COMP_CWORD - 1)); then
    return
  fi
  COMPREPLY=($(compgen -W "$("${COMP_WORDS[0]}" --completion-bash "${command[@]}" 2> /dev/null | ` + addSpellings + `)" -- "$current"))
}
complete -o default -F _lso_exporter lso-exporter
`,
	"zsh": `#compdef lso-exporter
local -a command
local word
for word in "${(@)words[2,CURRENT-1]}"; do
  [[ $word =~ '^[a-z]+$' ]] || break
  command+=("$word")
done
if [[ $words[CURRENT] == -* ]]; then
  command+=(--)
elif (($#command < CURRENT - 2)); then
  _files
  return
fi
compadd -- $("$words[1]" --completion-bash "${(@)command}" 2> /dev/null | ` + addSpellings + `) || _files
`,
}

// completionCommand adds the command that prints a completion script.
func completionCommand(app *kingpin.Application, p *cli.Process) {
	command := app.Command("completion", "Print a completion script for bash or zsh.")
	shell := command.Arg("shell", "bash or zsh.").Required().HintOptions("bash", "zsh").Enum("bash", "zsh")
	command.Action(func(*kingpin.ParseContext) error {
		_, err := io.WriteString(p.Stdout, completionScripts[*shell])
		return cli.Failed(err)
	})
}
