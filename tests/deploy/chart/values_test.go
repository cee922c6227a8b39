package chart

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

// documented is what values.yaml, values.schema.json and the README each say about a value.
type documented struct {
	Default     any
	Description string
}

// inSchema returns the values in values.schema.json by their dotted paths.
func inSchema(t *testing.T, folder string) map[string]documented {
	t.Helper()
	found := map[string]documented{}
	var walk func(prefix string, schema tree)
	walk = func(prefix string, schema tree) {
		// A parent chart keeps its own values beside those of the etcd chart.
		if folder == chart && prefix != "global." && schema["additionalProperties"] != false {
			t.Errorf("values.schema.json allows unknown values: %s*", prefix)
		}
		for name, field := range schema["properties"].(tree) {
			if field := field.(tree); field["properties"] != nil {
				walk(prefix+name+".", field)
			} else {
				description, _ := field["description"].(string)
				found[prefix+name] = documented{field["default"], description}
			}
		}
	}
	walk("", parse(t, read(t, folder+"/values.schema.json")))
	return found
}

// inValues returns the values in values.yaml. A value is a key with a comment above it. Other keys only group values.
func inValues(t *testing.T, folder string) map[string]documented {
	t.Helper()
	defaults := parse(t, read(t, folder+"/values.yaml"))
	found := map[string]documented{}
	key := regexp.MustCompile(`^((?:  )*)(\w+):(.*)`)
	var path, comment []string
	var last string
	for line := range strings.Lines(read(t, folder+"/values.yaml")) {
		if text, ok := strings.CutPrefix(strings.TrimSpace(line), "# "); ok {
			comment = append(comment, text)
			continue
		}
		if match := key.FindStringSubmatch(line); match != nil {
			path = append(path[:min(len(match[1])/2, len(path))], match[2])
			name := strings.Join(path, ".")
			isGroup := comment == nil && match[3] == ""
			if !isGroup && !strings.HasPrefix(name, last+".") {
				found[name] = documented{get(defaults, name), strings.Join(comment, " ")}
				last = name
			}
		}
		comment = nil
	}
	return found
}

// inReadme returns the values in the README's tables.
func inReadme(t *testing.T, folder string) map[string]documented {
	t.Helper()
	found := map[string]documented{}
	row := regexp.MustCompile("(?m)^\\| `([^`]+)` \\| `([^`]+)` \\| (.*) \\|$")
	for _, cells := range row.FindAllStringSubmatch(read(t, folder+"/README.md"), -1) {
		value := documented{Description: cells[3]}
		if err := json.Unmarshal([]byte(cells[2]), &value.Default); err != nil {
			t.Errorf("README.md: the default of %s is not JSON: %v", cells[1], err)
		}
		found[cells[1]] = value
	}
	return found
}

func TestValuesSchemaAndReadmeAgree(t *testing.T) {
	for _, folder := range []string{chart, etcdChart} {
		t.Run(filepath.Base(folder), func(t *testing.T) { agree(t, folder) })
	}
}

func agree(t *testing.T, folder string) {
	expected := inValues(t, folder)
	for file, found := range map[string]map[string]documented{"values.schema.json": inSchema(t, folder), "README.md": inReadme(t, folder)} {
		for name, value := range expected {
			if other, ok := found[name]; !ok {
				t.Errorf("%s is in values.yaml, but not in %s", name, file)
			} else if !reflect.DeepEqual(other, value) {
				t.Errorf("%s differs:\nvalues.yaml: %+v\n%s: %+v", name, value, file, other)
			}
		}
		for name := range found {
			if _, ok := expected[name]; !ok {
				t.Errorf("%s is in %s, but not in values.yaml", name, file)
			}
		}
	}
}

// The opposite, a template that reads a value which values.yaml lacks, fails in render.
func TestEveryValueChangesTheObjects(t *testing.T) {
	enabled := tree{"crds.install": false, "replicas": 2.0, "networkPolicy.enabled": true, "monitoring.podMonitors": true}
	for name := range inValues(t, chart) {
		changes := maps.Clone(enabled)
		changes["crds.install"] = name == "crds.keep"
		before, _ := render(t, older, changes)
		switch value := get(values(t, changes), name).(type) {
		case bool:
			changes[name] = !value
		case float64:
			changes[name] = value + 1
		case []any:
			changes[name] = []any{"changed"}
		case tree:
			changes[name] = tree{"changed": "yes"}
		default:
			changes[name] = "changed"
		}
		if after, _ := render(t, older, changes); reflect.DeepEqual(before, after) {
			t.Errorf("no template uses %s", name)
		}
	}
}
