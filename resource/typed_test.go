package resource_test

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/resource"
)

// docs/resources.md §1
func TestNearPredefined(t *testing.T) {
	for name, want := range map[string]string{
		"cpu": "cpus", "CPUs": "cpus", "CPU": "cpus", "cpuss": "cpus", "cups": "cpus", "cores": "cpus", "gpu": "gpus", "GPU": "gpus", "memory": "mem", "Memory": "mem",
		"MEM": "mem", "mems": "mem", "RAM": "mem", "disks": "disk", "Disk": "disk", "dsik": "disk", "port": "ports", "Ports": "ports", "prots": "ports",
		"cpus[web]": "cpus", "mem{web}": "mem", "cpus": "", "mem": "", "my.cpus": "", "cpus-suffix": "", "diskports": "", "tpus": "", "bugs": "", "ephemeral_ports": "", "": "", "a": "", "ключ": "",
	} {
		require.Equal(t, want, resource.NearPredefined(name), "%q", name)
	}
}

// docs/resources.md §3: pasted syntax is refused, and the error says what to remove or write.
func TestPastedResources(t *testing.T) {
	for text, want := range map[string]string{
		`--resources=cpus:4`:              `remove "--resources=" before "cpus"`,
		`--resources="cpus:4;mem:1"`:      `remove "--resources=\"" before "cpus"`,
		`MESOS_RESOURCES=cpus:4`:          `remove "MESOS_RESOURCES=" before "cpus"`,
		`export MESOS_RESOURCES='cpus:4'`: `remove "export MESOS_RESOURCES='" before "cpus"`,
		`resources: cpus:4`:               `remove "resources:" before " cpus:4"`,
		`- cpus:4`:                        `remove "- " before "cpus"`,
		`* cpus:4`:                        `remove "* " before "cpus"`,
		`# cpus:4`:                        `remove "# " before "cpus"`,
		`"cpus:4;mem:1"`:                  `remove "\"" before "cpus"`,
		`“cpus:4”`:                        `remove "“" before "cpus"`,
		`'[{"name":"cpus"}]'`:             `remove "'" before the JSON`,
		`mem:1;# disk:4`:                  `remove "# " before "disk"`,
		`cpus=4`:                          `write "cpus:4"`,
		`a=b:5`:                           `must not have quotes, # or =`,
		`cpus:4,mem:1`:                    `separate items by ';', not by ','`,
		"cpus:4\nmem:1":                   `separate items by ';', not by white space`,
		`mem:1GB`:                         `mem is a number of MiB, or has the unit Ki, Mi, Gi or Ti: write mem:1Gi`,
		`disk:10 GiB`:                     `disk is a number of MiB`,
		`cpus:4cores`:                     `write the number without a unit`,
		`cpus:0,5`:                        `a number has a decimal point`,
		`cpus:4,`:                         `separate items by ';'`,
		`cpus:"4"`:                        `remove the quotes`,
		`cpus:4 # four`:                   `remove the comment`,
		`ports:31000-32000`:               `ranges are written [31000-32000]`,
		`ports:8080`:                      `write ports:[31000-32000]`, `cpus：4`: `write ':' in place of the full-width`,
		`[{"name":"disk","type":"SCALAR","scalar":{"value":4},"disk":{"source":{"type":"PATH","path":{"root":"/d\u200b"}}}}]`: `disk root "/d\u200b" holds U+200B`,
		`file:/etc/resources`: `write a file as file:///absolute/path`,
		`cpus("web"):4`:       `a role that is typed has no quotes`,
		`zones:{"a","b"}`:     `remove the quotes from "\"a\""`,
		`// cpus:4`:           `remove "// " before "cpus"`, `1. cpus:4`: `remove "1. " before "cpus"`, `| cpus:4`: `remove "| " before "cpus"`,
		`proffer local --resources cpus:4`:               `remove "proffer local --resources " before "cpus"`,
		`--resources 'cpus:4'`:                           `remove "--resources '" before "cpus"`,
		`--resources=cpus:4 --attributes=rack:a`:         `write only the value of one option`,
		`mesos-agent --master=h:5050 --resources=cpus:4`: `write only the value of one option`,
		`cpus:4；mem:1`:                                   `separate items by ';', not by '；'`, `cpus:４`: `digits 0 to 9`, `cpus:½`: `digits 0 to 9`, `cpus:4 // four`: `remove the comment`,
		`cpus:4 --gpus=1`: `write only the value of one option`, `FILE:///x`: `write a file as file:///absolute/path`,
		`/etc/mesos/resources`: `write a file as file:///absolute/path`, `res.json`: `write a file as`, `ports:[8080]`: `[1-5, 7-7]`,
		`mem:1 024`: `a number has a decimal point and no other separator`, `mem:1_024`: `no other separator`,
		`ports:8080,9090`: `a single port [8080-8080]`,
		"```json\n[{}]":   `remove "` + "```json\\n" + `" before the JSON`,
		"// cpus\n[{}]":   `before the JSON`,
		"\xff\xfec\x00":   `this is UTF-16`,
		`[{"name":"\u200bcpus","type":"SCALAR","scalar":{"value":4}}]`: `U+200B (zero-width space)`,
	} {
		_, err := resource.Parse(text)
		require.ErrorContains(t, err, want, "%s", text)
		requireParseError(t, text, err)
	}
	for text, want := range map[string]string{
		`--attributes=rack:a`: `remove "--attributes=" before "rack"`, `"rack:a;zone:b"`: `remove "\"" before "rack"`, "rack:a\n# the zone\nzone:b": `remove the comment "# the zone"`,
		"rack:a\rzone:b": "carriage return", `rack=a`: `write "rack:a"`, "rack\u00a0:a": "U+00A0 (no-break space)", "rack:a\u200b": "U+200B (zero-width space)",
	} {
		_, err := resource.ParseAttributes(text)
		require.ErrorContains(t, err, want, "%s", text)
	}
	for text, want := range map[string]string{
		"\u00a0cpus:2": "U+00A0 (no-break space)", `"cpus:2"`: `remove "\"" before "cpus"`, "cpus:2,mem:1": "separate items by ';'", "mem:1GB": "number of MiB",
	} {
		_, err := resource.ParseLimits(text)
		require.ErrorContains(t, err, want, "%s", text)
		_, err = resource.ParseQuantities(text)
		require.ErrorContains(t, err, want, "%s", text)
	}
}

// docs/resources.md §3: characters that can belong to a name are accepted.
func TestTypedNamesThatStay(t *testing.T) {
	for _, text := range []string{"\ufeffcpus:4", "пам'ять:5", "größe:1", "内存:2", "c pus:8", "2.5gbe:1", "a/b:1", "a--b:1", "1st:1", "a-b:1", "*:1", "[x:1;a:2"[1:], "zones:{o'brien}"} {
		_, err := resource.Parse(text)
		require.NoError(t, err, "%q", text)
	}
	a, err := resource.ParseAttributes("\ufeffurl:http://x/?a=b#c;say:\"hi\"")
	require.NoError(t, err)
	require.Equal(t, `url=http://x/?a=b#c;say="hi"`, a.String())
}

// docs/resources.md §3: programs and clients may use quotes, # and = but no invisible characters.
func TestNamesOfPrograms(t *testing.T) {
	odd := scalar(`a="#1"`, 2)
	r := collect(t, odd)
	b, err := json.Marshal(r)
	require.NoError(t, err)
	back, err := resource.Parse(string(b))
	require.NoError(t, err, "JSON can hold it")
	require.Equal(t, r, back)
	_, err = r.FlagText()
	require.ErrorIs(t, err, resource.ErrNotFlagText)
	_, err = resource.Parse("a=b:5", resource.ForeignNames())
	require.NoError(t, err)

	for _, r := range []resource.Resource{
		scalar("cpus\u200b", 1), members(t, "zones", "a\u00a0"), scalar("cpus", 1, static("web\u00a0")), volume("v\u200b", 1),
	} {
		_, err := resource.New(r)
		require.ErrorIs(t, err, resource.ErrInvisible)
		require.ErrorIs(t, r.Validate(), resource.ErrInvisible)
		old, err := resource.Build([]resource.Option{resource.Stored()}, r)
		require.NoError(t, err)
		b, err := json.Marshal(old)
		require.NoError(t, err)
		var again resource.Resources
		require.ErrorIs(t, json.Unmarshal(b, &again), resource.ErrInvisible)
		require.NoError(t, resource.UnmarshalStored(b, &again))
		require.Equal(t, old, again)
		require.True(t, again.ContainsResource(r))
		_, err = old.FlagText()
		require.ErrorIs(t, err, resource.ErrNotFlagText)
	}
	_, err = resource.NewAttributes(resource.Attribute{Name: "rack\u00a0", Kind: resource.KindText, Text: "a"})
	require.ErrorIs(t, err, resource.ErrInvisible)
	_, err = resource.NewLimits(resource.Quantity{Name: "cpus\u00a0", Amount: 1})
	require.ErrorIs(t, err, resource.ErrInvisible)
}

// docs/resources.md §3: stored attributes and amounts with such names can still be read.
func TestStoredAttributesAndAmounts(t *testing.T) {
	attributes := []byte(`[{"name":"rack\u00a0","type":"TEXT","text":{"value":"a\u200b"}}]`)
	var a resource.Attributes
	require.ErrorIs(t, a.UnmarshalJSON(attributes), resource.ErrInvisible)
	require.NoError(t, resource.UnmarshalStored(attributes, &a))
	require.Equal(t, 1, a.Len())
	var q resource.Quantities
	var l resource.Limits
	amounts := []byte(`{"\u00a0cpus":{"value":2}}`)
	require.ErrorIs(t, q.UnmarshalJSON(amounts), resource.ErrInvisible)
	require.ErrorIs(t, l.UnmarshalJSON(amounts), resource.ErrInvisible)
	require.NoError(t, resource.UnmarshalStored(amounts, &q))
	require.NoError(t, resource.UnmarshalStored(amounts, &l))
	require.Equal(t, 1, q.Len()+l.Len()-1)
	var one resource.Resource
	require.NoError(t, resource.UnmarshalStored([]byte(`{"name":"a\u00a0","type":"SCALAR","scalar":{"value":1}}`), &one))
}

// docs/resources.md §1, §3: a file is decoded as editors save it.
func TestSourceFilesAreDecoded(t *testing.T) {
	for file, want := range map[string]string{"\xef\xbb\xbfcpus:24\r\n": "cpus:24", "\xff\xfec\x00p\x00u\x00s\x00:\x001\x00": "cpus:1"} {
		r, err := parseSource("\ufefffile:///x", func(string) ([]byte, error) { return []byte(file), nil })
		require.NoError(t, err)
		require.Equal(t, want, r.String())
	}
	_, err := resource.ReadSource("file:///x", func(string) ([]byte, error) { return []byte("r\xe9gion:1"), nil })
	require.ErrorContains(t, err, "/x: byte 1 is 0xe9, which is not UTF-8")
	_, err = resource.ReadSource("file:///x\u00a0", func(string) ([]byte, error) { return nil, errors.New("no such file") })
	require.ErrorContains(t, err, "no such file; the path holds U+00A0 (no-break space)")
}
