package formats

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/BurntSushi/toml"
	"github.com/go-viper/mapstructure/v2"
	goccy "github.com/goccy/go-yaml"
	"github.com/knadh/koanf/v2"
	pelletier "github.com/pelletier/go-toml/v2"
	"github.com/spf13/viper"
	"github.com/stretchr/testify/require"
	yamlv2 "go.yaml.in/yaml/v2"
	"go.yaml.in/yaml/v3"
	k8syaml "sigs.k8s.io/yaml"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

type library struct {
	name  string
	write func(any) ([]byte, error)
	read  func([]byte, any) error
}

var yamlLibraries = []library{
	{"yaml.v2", yamlv2.Marshal, yamlv2.Unmarshal},
	{"yaml.v3", yaml.Marshal, yaml.Unmarshal},
	{"goccy", goccy.Marshal, goccy.Unmarshal},
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// config has each type without exported fields.
type config struct {
	Resources  resource.Resources  `yaml:"resources,omitempty"`
	Attributes resource.Attributes `yaml:"attributes,omitempty"`
	Quantities resource.Quantities `yaml:"quantities,omitempty"`
	Limits     resource.Limits     `yaml:"limits,omitempty"`
	Ranges     resource.Ranges     `yaml:"ranges,omitempty"`
	Set        resource.Set        `yaml:"set,omitempty"`
	Weights    role.Weights        `yaml:"weights,omitempty" toml:"-"`
	Quota      quota.Tree          `yaml:"quota,omitempty" toml:"-"`
}

// textValues sets the fields that have a text form.
var textValues = config{
	Resources:  resource.MustParse("cpus:4;gpus(ml):2"),
	Attributes: must(resource.ParseAttributes("rack:007;zone:west")),
	Quantities: must(resource.ParseQuantities("mem:1024")),
	Limits:     must(resource.ParseLimits("gpus:0")),
	Ranges:     must(resource.ParseRanges("[1-5]")),
	Set:        must(resource.ParseSet("{a,b}")),
}

var webQuota = must(quota.Parse("web", "", "cpus:4"))

func requireRoundTrip[T any](t *testing.T, l library, want T) {
	t.Helper()
	text, err := l.write(want)
	require.NoError(t, err, l.name)

	var got T
	require.NoError(t, l.read(text, &got), "%s: %s", l.name, text)
	require.JSONEq(t, string(must(json.Marshal(want))), string(must(json.Marshal(got))), "%s: %s", l.name, text)
}

func TestYAMLOmitsOnlyEmptyValues(t *testing.T) {
	full := textValues
	full.Weights = must(role.Weights{}.Update([]role.Weight{{Role: "web", Weight: 3}, {Role: "*", Weight: 0.5}, {Role: "007", Weight: 2}}))
	full.Quota = must(quota.Tree{}.Update([]quota.Config{webQuota}, quota.Facts{}))

	for _, l := range yamlLibraries {
		requireRoundTrip(t, l, full)
		requireRoundTrip(t, l, offer.AgentSpec{ID: "m", Total: full.Resources, Attributes: full.Attributes})
		requireRoundTrip(t, l, role.Weights{})
		requireRoundTrip(t, l, quota.Tree{})
		require.Equal(t, "{}\n", string(must(l.write(config{}))), l.name)
	}
}

func TestYAMLReadsMapsOfWeightsAndLimits(t *testing.T) {
	for _, l := range yamlLibraries {
		var c config
		require.NoError(t, l.read([]byte("weights: {}\nquota: {}"), &c), l.name)

		require.NoError(t, l.read([]byte("weights: {web: 3}\nquota: [{role: web, limits: {cpus: 4}}]"), &c), l.name)
		require.Equal(t, "{web: 3}", c.Weights.String(), l.name)
		require.Equal(t, webQuota.String(), c.Quota.String(), l.name)

		for _, slip := range []string{"weights: [{web: 3}]", "weights: {web: many}", "quota: {web: 4}", "quota: [{role: web, limit: {cpus: 4}}]"} {
			require.Error(t, l.read([]byte(slip), new(config)), "%s: %s", l.name, slip)
		}
	}
}

func readWithViper(text []byte, into any) error {
	v := viper.New()
	v.SetConfigType("yaml")
	if err := v.ReadConfig(bytes.NewReader(text)); err != nil {
		return err
	}
	return v.Unmarshal(into, viper.DecodeHook(mapstructure.TextUnmarshallerHookFunc()))
}

func readWithKoanf(text []byte, into any) error {
	var settings map[string]any
	if err := yaml.Unmarshal(text, &settings); err != nil {
		return err
	}

	k := koanf.New(".")
	if err := k.Set("file", settings); err != nil {
		return err
	}
	return k.Unmarshal("file", into)
}

// lists has what the manual advises in place of Weights and Tree.
var lists = struct {
	Weights []role.Weight
	Quota   []quota.Config
}{[]role.Weight{{Role: "web", Weight: 3}}, []quota.Config{webQuota}}

func TestViperAndKoanfReadATextAndRejectAMap(t *testing.T) {
	for _, l := range []library{{"viper", yaml.Marshal, readWithViper}, {"koanf", yaml.Marshal, readWithKoanf}} {
		requireRoundTrip(t, l, textValues)
		requireRoundTrip(t, l, lists)

		for field := range reflect.TypeFor[config]().Fields() {
			err := l.read([]byte(strings.ToLower(field.Name)+": {cpus: 4}"), new(config))
			require.ErrorContains(t, err, "unsupported type for squash", l.name)
			require.ErrorContains(t, err, field.Name, l.name)
		}
	}
}

func TestTOMLKeepsFullAndEmptyValues(t *testing.T) {
	for _, l := range []library{{"BurntSushi", toml.Marshal, toml.Unmarshal}, {"pelletier", pelletier.Marshal, pelletier.Unmarshal}} {
		requireRoundTrip(t, l, textValues)
		requireRoundTrip(t, l, config{})
		requireRoundTrip(t, l, lists)
		requireRoundTrip(t, l, offer.Where(map[string]string{"zone": "west"})[0])
	}
}

func TestTOMLCanRejectATableOfLimits(t *testing.T) {
	const table = "[limits]\ncpus = 4"
	require.Error(t, toml.Unmarshal([]byte(table), new(config)))

	decoder := pelletier.NewDecoder(strings.NewReader(table)).DisallowUnknownFields()
	require.Error(t, decoder.Decode(new(config)))
}

func TestYAMLOfKubernetesUsesTheJSONForms(t *testing.T) {
	for _, limits := range []string{`"cpus:4"`, "cpus:4000m", "{cpus: 4}", "{cpus: {value: 4}}"} {
		var c quota.Config
		require.NoError(t, k8syaml.Unmarshal([]byte("role: web\nlimits: "+limits), &c), limits)
		require.Equal(t, webQuota, c, limits)
	}

	for _, limits := range []string{"{cpus:4}", "{mem: 2Gi}", "{mem: {value: 2Gi}}"} {
		require.Error(t, k8syaml.Unmarshal([]byte("role: web\nlimits: "+limits), new(quota.Config)), limits)
	}
}
