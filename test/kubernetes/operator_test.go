package kubernetes

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"
)

// This file stands in for the Prometheus Operator, which does not run.

// operatorKinds defines its resources.
const operatorKinds = `for kind in PodMonitor/v1 PrometheusRule/v1 AlertmanagerConfig/v1alpha1; do
version=${kind#*/} kind=${kind%/*}
kubectl apply --filename - <<END
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ${kind,,}s.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: $kind, plural: ${kind,,}s}
  versions: [{name: $version, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
END
done
kubectl wait crd --all --for condition=Established
`

// alertmanagerConfig returns Alertmanager's configuration for the release's AlertmanagerConfig.
// As with the Operator's defaults, it applies only to alerts of the release's namespace.
func alertmanagerConfig(t *testing.T, global map[string]string) string {
	t.Helper()
	var spec map[string]any
	text := shell(t, ".", "kubectl get alertmanagerconfig lso-exporter --namespace monitoring --output 'jsonpath={.spec}'")
	if err := yaml.Unmarshal([]byte(text), &spec); err != nil {
		t.Fatal(err)
	}
	config := native(t, spec).(map[string]any)
	route := config["route"].(map[string]any)
	route["matchers"] = append(route["matchers"].([]any), `namespace="monitoring"`)
	config["route"] = map[string]any{"receiver": "null", "routes": []any{route}}
	config["receivers"] = append(config["receivers"].([]any), map[string]string{"name": "null"})
	config["global"] = global
	file, err := yaml.Marshal(config)
	if err != nil {
		t.Fatal(err)
	}
	return string(file)
}

// native converts a part of an AlertmanagerConfig, and reads the Secrets that it refers to.
func native(t *testing.T, value any) any {
	switch v := value.(type) {
	case []any:
		list, pairs := []any{}, make(map[any]any)
		for _, element := range v {
			if pair, ok := element.(map[string]any); ok && pair["key"] != nil {
				pairs[pair["key"]] = pair["value"]
			}
			list = append(list, native(t, element))
		}
		if len(pairs) > 0 {
			return pairs
		}
		return list
	case map[string]any:
		if v["matchType"] != nil {
			return fmt.Sprintf("%s%s%q", v["name"], v["matchType"], v["value"])
		}
		if v["name"] != nil && v["key"] != nil {
			return secret(t, v["name"].(string), v["key"].(string))
		}
		converted := make(map[string]any)
		for key, field := range v {
			converted[nativeKey(key)] = native(t, field)
		}
		return converted
	}
	return value
}

func nativeKey(key string) string {
	key = strings.NewReplacer("sourceMatch", "sourceMatchers", "targetMatch", "targetMatchers").Replace(key)
	return strings.ToLower(regexp.MustCompile(`[A-Z]+`).ReplaceAllString(key, "_$0"))
}

func secret(t *testing.T, name, key string) string {
	encoded := shell(t, ".", fmt.Sprintf(`kubectl get secret %s --namespace monitoring --output 'go-template={{index .data %q}}'`, name, key))
	value, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		t.Fatal(err)
	}
	return string(value)
}
