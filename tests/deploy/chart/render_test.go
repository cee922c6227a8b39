// Package chart tests the Helm charts. Most tests of the operator's chart render its templates with the libraries that Helm
// uses: text/template, Sprig and sigs.k8s.io/yaml. helm_test.go compares the result with Helm's, and etcd_test.go uses Helm alone.
package chart

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"

	"github.com/Masterminds/sprig/v3"
	"sigs.k8s.io/yaml"
)

const (
	deploy = "../../../deploy"
	chart  = deploy + "/chart"
)

// tree is a parsed YAML mapping.
type tree = map[string]any

// objects are Kubernetes objects by "Kind NAMESPACE/NAME".
type objects map[string]tree

func (o objects) names() []string {
	return slices.Sorted(maps.Keys(o))
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// parse parses one YAML document. Duplicate keys are an error.
func parse(t *testing.T, text string) (parsed tree) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte(text), &parsed); err != nil {
		t.Fatalf("%v in:\n%.2000s", err, text)
	}
	return parsed
}

func parseObjects(t *testing.T, manifest string) objects {
	t.Helper()
	found := objects{}
	for _, document := range regexp.MustCompile(`(?m)^---$`).Split(manifest, -1) {
		object := parse(t, document)
		if object == nil {
			continue
		}
		namespace, _ := get(object, "metadata.namespace").(string)
		name := fmt.Sprintf("%s %s/%s", object["kind"], namespace, get(object, "metadata.name"))
		if found[name] != nil {
			t.Fatalf("%s occurs twice", name)
		}
		found[name] = object
	}
	return found
}

// get returns the field at a dotted path, or nil. A list stands for its first item.
func get(value any, path string) any {
	for name := range strings.SplitSeq(path, ".") {
		if list, ok := value.([]any); ok && len(list) > 0 {
			value = list[0]
		}
		parent, _ := value.(tree)
		value = parent[name]
	}
	return value
}

// values returns the defaults of values.yaml with changes, each named by its dotted path.
func values(t *testing.T, changes tree) tree {
	t.Helper()
	all := parse(t, read(t, chart+"/values.yaml"))
	for path, value := range changes {
		parent, name := all, path
		if dot := strings.LastIndex(path, "."); dot >= 0 {
			parent, _ = get(all, path[:dot]).(tree)
			name = path[dot+1:]
		}
		if _, known := parent[name]; !known {
			t.Fatalf("there is no value %s", path)
		}
		parent[name] = value
	}
	return all
}

// files is Helm's .Files, except that a missing file is an error.
type files struct{}

func (files) Get(path string) (string, error) {
	text, err := os.ReadFile(filepath.Join(chart, path))
	return string(text), err
}

// functions returns Sprig's functions, and those of Helm's own that the chart uses.
func functions(parsed *template.Template) template.FuncMap {
	all := sprig.TxtFuncMap()
	all["include"] = func(name string, data any) (string, error) {
		var text strings.Builder
		err := parsed.ExecuteTemplate(&text, name, data)
		return text.String(), err
	}
	all["toYaml"] = func(value any) (string, error) {
		text, err := yaml.Marshal(value)
		return strings.TrimSuffix(string(text), "\n"), err
	}
	return all
}

// render returns the objects and the notes of a release in muster-system, for a Kubernetes version.
func render(t *testing.T, kubernetes string, changes tree) (objects, string) {
	t.Helper()
	data := tree{
		"Chart":        tree{"AppVersion": parse(t, read(t, chart+"/Chart.yaml"))["appVersion"]},
		"Release":      tree{"Name": "muster", "Namespace": "muster-system"},
		"Values":       values(t, changes),
		"Capabilities": tree{"KubeVersion": tree{"Version": kubernetes}},
		"Files":        files{},
	}
	parsed := template.New("chart").Option("missingkey=error")
	parsed, err := parsed.Funcs(functions(parsed)).ParseGlob(chart + "/templates/*")
	if err != nil {
		t.Fatal(err)
	}
	execute := func(name string) string {
		var text strings.Builder
		if err := parsed.ExecuteTemplate(&text, name, data); err != nil {
			t.Fatal(err)
		}
		return text.String()
	}
	var manifests []string
	for _, file := range parsed.Templates() {
		if filepath.Ext(file.Name()) == ".yaml" {
			manifests = append(manifests, execute(file.Name()))
		}
	}
	return parseObjects(t, strings.Join(manifests, "\n---\n")), execute("NOTES.txt")
}

// equal reports the path of each field in which two parsed values differ.
func equal(t *testing.T, path string, found, expected any) {
	t.Helper()
	if reflect.DeepEqual(found, expected) {
		return
	}
	foundTree, _ := found.(tree)
	expectedTree, _ := expected.(tree)
	foundList, _ := found.([]any)
	expectedList, _ := expected.([]any)
	switch {
	case foundTree != nil && slices.Equal(slices.Sorted(maps.Keys(foundTree)), slices.Sorted(maps.Keys(expectedTree))) && expectedTree != nil:
		for name := range foundTree {
			equal(t, path+"."+name, foundTree[name], expectedTree[name])
		}
	case len(foundList) > 0 && len(foundList) == len(expectedList):
		for index := range foundList {
			equal(t, fmt.Sprintf("%s[%d]", path, index), foundList[index], expectedList[index])
		}
	default:
		t.Errorf("%s: found %#v, expected %#v", path, found, expected)
	}
}

func equalObjects(t *testing.T, found, expected objects) {
	t.Helper()
	expect(t, found, expected.names()...)
	for name, object := range found {
		if expected[name] != nil {
			equal(t, name, object, expected[name])
		}
	}
}

// expect checks the names of the objects.
func expect(t *testing.T, found objects, expected ...string) {
	t.Helper()
	if expected = slices.Sorted(slices.Values(expected)); !slices.Equal(found.names(), expected) {
		t.Errorf("found %q, expected %q", found.names(), expected)
	}
}
