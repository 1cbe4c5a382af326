package config

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/input/properties"
)

// jaas prefixes the options of the login module, which are handled as properties.
const jaas = "JAAS option "

// theJAASFile is the key of a problem with the whole file.
const theJAASFile = "the JAAS file"

var (
	secretOption = regexp.MustCompile(`(?i)password|secret|token$`)
	optionFamily = regexp.MustCompile(`^(?:oauth\.|ssl\.|aws[A-Z]|unsecuredLogin)`)
)

// mayBePartOfSecret reports whether an unknown key must not be printed. A secret that has a
// space or a quote ends early, and its rest can parse as the name of another option.
func (f *clientFile) mayBePartOfSecret(key string) bool {
	option, isOption := strings.CutPrefix(key, jaas)
	return isOption && f.hasSecret && !optionFamily.MatchString(option)
}

// ignoreOptions drops the options that have not been used.
func (f *clientFile) ignoreOptions() {
	maps.DeleteFunc(f.unused, func(key string, _ properties.Property) bool { return strings.HasPrefix(key, jaas) })
}

// expandJAAS adds the options of the login module. As in Java, sasl.jaas.config takes
// precedence over a JAAS file.
func (f *clientFile) expandJAAS() {
	v := f.take("sasl.jaas.config")
	switch {
	case len(f.problems) > 0:
	case v.text == "":
		f.expandJAASFile()
	case inQuotes.MatchString(v.text):
		f.refuse(v, quotesFault)
	default:
		module, err := properties.ParseJAAS(v.text)
		if err != nil {
			f.refuse(v, err.Error())
			return
		}
		f.addModule(v, module)
	}
}

func (f *clientFile) addModule(origin clientValue, module properties.LoginModule) {
	f.checkClass(origin.with(module.Class))
	for name, value := range module.Options {
		f.hasSecret = f.hasSecret || secretOption.MatchString(name)
		if name != "debug" && !strings.HasPrefix(name, "user_") { // a broker's list of PLAIN users
			f.unused[jaas+name] = properties.Property{Value: value, Line: origin.line}
		}
	}
}

// jaasFile returns the name of the JAAS file, or "". KAFKA_OPTS may be meant for a
// broker in the same shell, so it applies only if nothing else gives credentials.
func (f *clientFile) jaasFile() string {
	if name, given := f.overrides[jaasFileKey]; given {
		return name
	}
	librdkafka := slices.ContainsFunc([]string{"sasl.username", "sasl.kerberos.keytab", "sasl.oauthbearer.method"}, func(key string) bool { return f.unused[key].Value != "" })
	if librdkafka || f.overridden("kafka.sasl.username", "kafka.sasl.password", "kafka.sasl.oauth.", "kafka.sasl.aws.", "kafka.sasl.kerberos.keytab_file") {
		return ""
	}
	return pathOfURL(strings.TrimPrefix(f.javaOption("java.security.auth.login.config").text, "="))
}

// systemProperty matches a reference that Java expands in a JAAS file.
var systemProperty = regexp.MustCompile(`\$\{[^{}]+\}`)

func (f *clientFile) expandJAASFile() {
	name := f.jaasFile()
	if name == "" {
		return
	}
	f.moduleFile = name
	refuse := func(fault string) { f.refuse(clientValue{key: theJAASFile}, fault) }
	content, err := f.read(name)
	if err != nil {
		refuse(Unreadable(err))
		return
	}
	module, err := properties.ParseJAASFile(content)
	if err != nil {
		refuse(err.Error())
		return
	}
	builtIn, unknown := map[string]string{"user.home": f.environment["HOME"], "/": "/"}, false
	for option, value := range module.Options {
		module.Options[option] = systemProperty.ReplaceAllStringFunc(value, func(reference string) string {
			property := reference[2 : len(reference)-1]
			text := cmp.Or(f.javaOption(property).text, builtIn[property])
			unknown = unknown || text == ""
			return text
		})
	}
	if unknown {
		refuse("refers to a system property that is not set; add -DNAME=VALUE to KAFKA_OPTS")
		return
	}
	f.addModule(clientValue{key: theJAASFile}, module)
}

// javaOption returns a system property that KAFKA_OPTS passes to Kafka's tools.
func (f *clientFile) javaOption(name string) (v clientValue) {
	for option := range strings.FieldsSeq(f.environment["KAFKA_OPTS"]) {
		if value, ok := strings.CutPrefix(option, "-D"+name+"="); ok {
			v = clientValue{key: name + " in KAFKA_OPTS", text: value}
		}
	}
	return v
}
