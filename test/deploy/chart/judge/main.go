// Command judge reports why Kubernetes would reject rendered manifests.
//
// It is built from Kubernetes' own code, once per version: go.mod is the current one,
// and kubernetes-1.28.mod and kubernetes-1.29.mod are older ones (go build -modfile).
// It runs the API server's steps for a create request: strict decoding, defaulting,
// preparation and validation. A field dropped because of a disabled feature gate is an
// error. Pods must also meet the restricted Pod Security Standard.
//
// The input is a JSON object that maps names to multi-document manifests. The output
// maps names to problems and omits valid manifests. Kinds that are not built in are not
// validated and are listed under "foreign".
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/apimachinery/pkg/util/yaml"
	genericapirequest "k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/apiserver/pkg/registry/rest"
	"k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"

	"k8s.io/kubernetes/pkg/api/legacyscheme"
	"k8s.io/kubernetes/pkg/apis/apps"
	_ "k8s.io/kubernetes/pkg/apis/apps/install"
	"k8s.io/kubernetes/pkg/apis/core"
	_ "k8s.io/kubernetes/pkg/apis/core/install"
	"k8s.io/kubernetes/pkg/apis/core/validation"
	_ "k8s.io/kubernetes/pkg/apis/networking/install"
	_ "k8s.io/kubernetes/pkg/apis/policy/install"
	"k8s.io/kubernetes/pkg/registry/apps/deployment"
	"k8s.io/kubernetes/pkg/registry/apps/statefulset"
	"k8s.io/kubernetes/pkg/registry/networking/networkpolicy"
	"k8s.io/kubernetes/pkg/registry/policy/poddisruptionbudget"
)

// strategies holds Kubernetes' create strategy for each kind. A built-in kind without an entry is
// reported as a problem.
var strategies = map[string]rest.RESTCreateStrategy{
	"ConfigMap":             validating(validation.ValidateConfigMap),
	"Deployment":            deployment.Strategy,
	"NetworkPolicy":         networkpolicy.Strategy,
	"PersistentVolumeClaim": validating(validateClaim),
	"PodDisruptionBudget":   poddisruptionbudget.Strategy,
	"StatefulSet":           statefulset.Strategy,
	"Secret":                validating(validation.ValidateSecret),
	"Service":               validating(addressed(validation.ValidateServiceCreate)),
	"ServiceAccount":        validating(validation.ValidateServiceAccount),
}

// A validator creates objects of a kind that needs no preparation. Kubernetes has strategies for
// these too, in packages that would double the build time.
type validator struct {
	rest.RESTCreateStrategy
	validate func(runtime.Object) field.ErrorList
}

func validating[T runtime.Object](validate func(T) field.ErrorList) rest.RESTCreateStrategy {
	return validator{deployment.Strategy, func(object runtime.Object) field.ErrorList { return validate(object.(T)) }}
}

func validateClaim(claim *core.PersistentVolumeClaim) field.ErrorList {
	return validation.ValidatePersistentVolumeClaim(claim, validation.ValidationOptionsForPersistentVolumeClaim(claim, nil))
}

// addressed validates a Service after copying its cluster IP into the list of IPs, as Kubernetes
// does when it stores one.
func addressed(validate func(*core.Service) field.ErrorList) func(*core.Service) field.ErrorList {
	return func(s *core.Service) field.ErrorList {
		if s.Spec.ClusterIP != "" && len(s.Spec.ClusterIPs) == 0 {
			s = s.DeepCopy()
			s.Spec.ClusterIPs = []string{s.Spec.ClusterIP}
		}
		return validate(s)
	}
}

func (validator) PrepareForCreate(context.Context, runtime.Object) {}
func (v validator) Validate(_ context.Context, object runtime.Object) field.ErrorList {
	return v.validate(object)
}
func (validator) WarningsOnCreate(context.Context, runtime.Object) []string { return nil }
func (validator) Canonicalize(runtime.Object)                               {}

// A verdict is the validation result of one set of manifests.
type verdict struct {
	Problems []string `json:"problems,omitempty"`
	Foreign  []string `json:"foreign,omitempty"` // kind/name of each custom resource
}

func main() {
	var manifests map[string]string
	if err := json.NewDecoder(os.Stdin).Decode(&manifests); err != nil {
		fmt.Fprintln(os.Stderr, "judge: standard input:", err)
		os.Exit(1)
	}
	verdicts := make(map[string]verdict)
	for name, text := range manifests {
		verdicts[name] = judge(text)
	}
	if err := json.NewEncoder(os.Stdout).Encode(verdicts); err != nil {
		fmt.Fprintln(os.Stderr, "judge: standard output:", err)
		os.Exit(1)
	}
}

// judge validates each document of a manifest.
func judge(text string) (v verdict) {
	names := make(map[string]bool)
	documents := yaml.NewYAMLReader(bufio.NewReader(strings.NewReader(text)))
	for {
		document, err := documents.Read()
		if errors.Is(err, io.EOF) {
			return v
		}
		if err != nil {
			v.Problems = append(v.Problems, err.Error())
			return v
		}
		var header metav1.PartialObjectMetadata
		if err := yaml.Unmarshal(document, &header); err != nil {
			v.Problems = append(v.Problems, err.Error())
			continue
		}
		if header.Kind == "" {
			continue // comments alone
		}
		name := header.Kind + "/" + header.Name
		if names[name] {
			v.Problems = append(v.Problems, name+": rendered twice")
		}
		names[name] = true
		kind := schema.FromAPIVersionAndKind(header.APIVersion, header.Kind)
		if !legacyscheme.Scheme.IsGroupRegistered(kind.Group) {
			v.Foreign = append(v.Foreign, name)
			continue
		}
		for _, problem := range refused(document, kind) {
			v.Problems = append(v.Problems, name+": "+problem)
		}
	}
}

// refused returns a document's errors, up to the first step that fails.
func refused(document []byte, kind schema.GroupVersionKind) []string {
	strategy := strategies[kind.Kind]
	if strategy == nil {
		return []string{"the judge does not know this kind"}
	}
	codecs := serializer.NewCodecFactory(legacyscheme.Scheme, serializer.EnableStrict)
	object, _, err := codecs.UniversalDecoder(kind.GroupVersion()).Decode(document, &kind, nil)
	if err != nil {
		return []string{err.Error()}
	}
	internal, err := legacyscheme.Scheme.ConvertToVersion(object, schema.GroupVersion{Group: kind.Group, Version: runtime.APIVersionInternal})
	if err != nil {
		return []string{err.Error()}
	}
	var problems []string
	switch workload := internal.(type) {
	case *apps.Deployment:
		problems = insecure(workload.Spec.Template)
	case *apps.StatefulSet:
		problems = insecure(workload.Spec.Template)
	}
	return append(problems, created(internal, kind, strategy)...)
}

// created runs the steps that precede storing an object.
func created(internal runtime.Object, kind schema.GroupVersionKind, strategy rest.RESTCreateStrategy) []string {
	before := fields(internal, kind)
	ctx := genericapirequest.WithRequestInfo(
		genericapirequest.WithNamespace(context.Background(), "monitoring"),
		&genericapirequest.RequestInfo{
			IsResourceRequest: true, Verb: "create", Namespace: "monitoring",
			APIPrefix: "apis", APIGroup: kind.Group, APIVersion: kind.Version,
			Resource: strings.ToLower(kind.Kind) + "s",
		})
	accessor, err := meta.Accessor(internal)
	if err != nil {
		return []string{err.Error()}
	}
	rest.FillObjectMetaSystemFields(accessor)
	if err := rest.BeforeCreate(strategy, ctx, internal); err != nil {
		return []string{err.Error()}
	}
	return lost(nil, "", before, fields(internal, kind))
}

// insecure returns a pod template's violations of the restricted Pod Security Standard.
func insecure(template core.PodTemplateSpec) []string {
	pods := &corev1.PodTemplateSpec{}
	if err := legacyscheme.Scheme.Convert(&template, pods, nil); err != nil {
		return []string{err.Error()}
	}
	level := api.LevelVersion{Level: api.LevelRestricted, Version: api.LatestVersion()}
	var problems []string
	for _, result := range evaluator.EvaluatePod(level, &pods.ObjectMeta, &pods.Spec) {
		if !result.Allowed {
			problems = append(problems, fmt.Sprintf("pod security, restricted: %s: %s", result.ForbiddenReason, result.ForbiddenDetail))
		}
	}
	return problems
}

// evaluator checks pod security. After 1.29 its constructor gained a second parameter, the version
// to emulate. nil selects the current version.
var evaluator = func() policy.Evaluator {
	construct := reflect.ValueOf(policy.NewEvaluator)
	arguments := []reflect.Value{reflect.ValueOf(policy.DefaultChecks())}
	for i := 1; i < construct.Type().NumIn(); i++ {
		arguments = append(arguments, reflect.Zero(construct.Type().In(i)))
	}
	results := construct.Call(arguments)
	if err, _ := results[1].Interface().(error); err != nil {
		panic("judge: pod security: " + err.Error()) // only for wrong checks
	}
	return results[0].Interface().(policy.Evaluator)
}()

// fields returns an object's serialized fields.
func fields(internal runtime.Object, kind schema.GroupVersionKind) any {
	versioned, err := legacyscheme.Scheme.ConvertToVersion(internal.DeepCopyObject(), kind.GroupVersion())
	if err != nil {
		panic("judge: " + err.Error()) // it was converted from there
	}
	text, err := json.Marshal(versioned)
	if err != nil {
		panic("judge: " + err.Error())
	}
	var tree any
	if err := json.Unmarshal(text, &tree); err != nil {
		panic("judge: " + err.Error())
	}
	return tree
}

// lost appends the paths of the fields that were dropped or changed.
func lost(problems []string, path string, before, after any) []string {
	if path == ".status" {
		return problems // a create request cannot set it
	}
	switch b := before.(type) {
	case map[string]any:
		a, _ := after.(map[string]any)
		for _, key := range sortedKeys(b) {
			problems = lost(problems, path+"."+key, b[key], a[key])
		}
		return problems
	case []any:
		a, _ := after.([]any)
		for i := range b {
			var element any
			if i < len(a) {
				element = a[i]
			}
			problems = lost(problems, fmt.Sprintf("%s[%d]", path, i), b[i], element)
		}
		return problems
	}
	if before != nil && !reflect.DeepEqual(before, after) {
		problems = append(problems, fmt.Sprintf("%s: %v is taken away by this version of Kubernetes", strings.TrimPrefix(path, "."), before))
	}
	return problems
}

func sortedKeys(m map[string]any) []string {
	keys := make([]string, 0, len(m))
	for key := range m {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}
