package role_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/role"
)

// docs/roles.md §1
func TestParseNames(t *testing.T) {
	valid := []string{"*", "a", "A", "a/b", "a/b/c", "...", "a/.b", "foo..bar", "a*", "*a", "a-b", "a/b-", "a,b", "€", "a:b", "a(b)", "a%20b", "a_b", "a.b/..."}
	for _, s := range valid {
		n, err := role.Parse(s)
		require.NoError(t, err, "%q", s)
		require.Equal(t, role.Name(s), n)
	}
	invalid := map[string][]string{
		"default role in a path": {"*/a", "a/*", "a/*/b", "*/*"},
		"slashes":                {"", "/", "/a", "a/", "a//b", "//"},
		"dots":                   {".", "..", "a/.", "a/..", "../a", "a/./b"},
		"dash":                   {"-", "-a", "a/-b", "a/-"},
		"white space":            {"a b", " a", "a ", "a\tb", "a\nb", "a\vb", "a\fb", "a\rb", "\x7f", "a/b\x7f"},
	}
	for why, list := range invalid {
		for _, s := range list {
			n, err := role.Parse(s)
			require.ErrorIs(t, err, role.ErrInvalid, "%s: %q", why, s)
			require.Empty(t, n)
		}
	}
}

// docs/roles.md §1 (our divergence: other control bytes and broken UTF-8)
func TestParseRefusesControlBytesAndBrokenText(t *testing.T) {
	for c := range 0x20 {
		require.ErrorIs(t, role.Name("a"+string(rune(c))).Validate(), role.ErrInvalid, "byte %#x", c)
	}
	for _, s := range []string{"\xff", "a/\xc3", "a\xed\xa0\x80"} {
		require.ErrorIs(t, role.Name(s).Validate(), role.ErrInvalid, "%q", s)
	}
}

func TestErrorQuotesNoMoreThanIsBearable(t *testing.T) {
	err := role.Name(strings.Repeat("a b", 10_000)).Validate()
	require.ErrorIs(t, err, role.ErrInvalid)
	require.Less(t, len(err.Error()), 300)
}

// docs/roles.md §1
func TestValidateListOfOneFramework(t *testing.T) {
	require.NoError(t, role.ValidateList(nil))
	require.NoError(t, role.ValidateList([]role.Name{"*", "a", "a/b"}))
	require.ErrorIs(t, role.ValidateList([]role.Name{"a", "b", "a"}), role.ErrDuplicate)
	require.ErrorIs(t, role.ValidateList([]role.Name{"a", "b "}), role.ErrInvalid)
}

// docs/roles.md §1
func TestIsStrictSubrole(t *testing.T) {
	for _, c := range []struct {
		left, right role.Name
		want        bool
	}{
		{"foo/bar", "foo", true},
		{"foo/bar/baz", "foo", true},
		{"foobar", "foo", false},
		{"foo", "foo", false},
		{"foo", "foo/bar", false},
		{"foo/bar", "foo/ba", false},
		{"a", "*", false},
		{"*", "*", false},
		{"*", "a", false},
		{"*/a", "*", false},
		{"/a", "", false},
	} {
		require.Equal(t, c.want, c.left.IsStrictSubroleOf(c.right), "%s below %s", c.left, c.right)
		require.Equal(t, c.want || c.left == c.right, c.left.IsWithin(c.right), "%s within %s", c.left, c.right)
	}
}

// docs/roles.md §1
func TestAncestorsNearestFirst(t *testing.T) {
	require.Equal(t, []role.Name{"a/b", "a"}, role.Name("a/b/c").Ancestors())
	require.Empty(t, role.Name("a").Ancestors())
	require.Empty(t, role.Default.Ancestors())
}

// docs/roles.md §1
func TestPlaceInTheTree(t *testing.T) {
	for _, c := range []struct {
		name, parent, top role.Name
		depth             int
	}{
		{"a/b/c", "a/b", "a", 3},
		{"a", "", "a", 1},
		{"*", "", "*", 1},
		{"", "", "", 0},
	} {
		parent, ok := c.name.Parent()
		require.Equal(t, c.parent != "", ok, "%q", c.name)
		require.Equal(t, c.parent, parent, "%q", c.name)
		require.Equal(t, c.top, c.name.Top(), "%q", c.name)
		require.Equal(t, c.depth, c.name.Depth(), "%q", c.name)
	}
	require.True(t, role.Name("*").IsDefault())
	require.False(t, role.Name("a").IsDefault())
}

// docs/roles.md §1
func TestKnownRoles(t *testing.T) {
	subscribed, reserved := []role.Name{"eng/web", "*"}, []role.Name{"a/b/c"}
	weighted, quota := []role.Name{"eng"}, []role.Name{"ops", "", "eng/web"}
	require.Equal(t, []role.Name{"*", "a", "a/b", "a/b/c", "eng", "eng/web", "ops"},
		role.Known(subscribed, reserved, weighted, quota))
	require.Empty(t, role.Known())
	require.Equal(t, []role.Name{"eng/web", "*"}, subscribed, "the groups are only read")
}

// docs/design.md §4
func TestBounds(t *testing.T) {
	var b role.Bounds
	deep := func(n int) role.Name { return role.Name(strings.TrimSuffix(strings.Repeat("a/", n), "/")) }
	require.NoError(t, b.Check(deep(16)))
	require.ErrorIs(t, b.Check(deep(17)), role.ErrTooDeep)
	require.NoError(t, deep(17).Validate(), "depth is the door's business, not the name's")

	require.NoError(t, b.Check(role.Name(strings.Repeat("x", 1024))))
	require.ErrorIs(t, b.Check(role.Name(strings.Repeat("x", 1025))), role.ErrTooLong)
	require.ErrorIs(t, b.Check("a//b"), role.ErrInvalid)

	many := make([]role.Name, 257)
	for i := range many {
		many[i] = role.Name("r" + strings.Repeat("x", i))
	}
	require.NoError(t, b.CheckList(many[:256]))
	require.ErrorIs(t, b.CheckList(many), role.ErrTooMany)
	require.ErrorIs(t, b.CheckList([]role.Name{"a", "a"}), role.ErrDuplicate)
	require.ErrorIs(t, b.CheckList([]role.Name{"a", deep(17)}), role.ErrTooDeep)

	tight := role.Bounds{Roles: 1, Depth: 1, Length: 3}
	require.NoError(t, tight.CheckList([]role.Name{"abc"}))
	require.ErrorIs(t, tight.Check("abcd"), role.ErrTooLong)
	require.ErrorIs(t, tight.Check("a/b"), role.ErrTooDeep)
	require.ErrorIs(t, tight.CheckList([]role.Name{"a", "b"}), role.ErrTooMany)
}

// plainSubrole is the definition of docs/roles.md §1 in its slowest form: by components.
func plainSubrole(l, r role.Name) bool {
	a, b := strings.Split(string(l), "/"), strings.Split(string(r), "/")
	return r != role.Default && len(a) > len(b) && slices.Equal(a[:len(b)], b)
}

// docs/resources.md §3: invisible characters are refused and named, letters of every alphabet stay.
func TestInvisibleCharacters(t *testing.T) {
	for s, name := range map[string]string{
		"web\u00a0": "U+00A0 (no-break space)", "\ufeffweb": "U+FEFF (byte order mark)", "eng/\u200bweb": "U+200B (zero-width space)",
		"a\u0085b": "U+0085 (next line)", "\u202eweb": "U+202E (mark of direction)",
	} {
		_, err := role.Parse(s)
		require.ErrorIs(t, err, role.ErrInvalid)
		require.ErrorIs(t, err, role.ErrInvisible)
		require.ErrorContains(t, err, name)
		require.ErrorIs(t, role.Bounds{}.CheckList([]role.Name{"a", role.Name(s)}), role.ErrInvisible)
		_, err = role.ParseWeights([]byte(`[{"role":"` + s + `","weight":2}]`))
		require.ErrorIs(t, err, role.ErrInvisible)
	}
	_, err := role.Parse("a\x07b")
	require.ErrorContains(t, err, "U+0007 (control character)")
	for _, s := range []string{"größe", "команда/веб", "団体", "می\u200cخواهم", "team-👩\u200d💻"} {
		_, err := role.Parse(s)
		require.NoError(t, err)
	}
}

// docs/resources.md §3: a name with an invisible character may be in a store, so what knows it already still works, and every
// other fault is found first.
func TestStoredInvisibleCharacters(t *testing.T) {
	const old = role.Name("web\u00a0")
	require.NoError(t, role.Bounds{}.Check(old))
	require.NotErrorIs(t, role.ValidateList([]role.Name{old, old}), role.ErrInvisible, "two faults: the other one first")
	require.NotErrorIs(t, role.Weight{Role: old}.Validate(), role.ErrInvisible)
	require.ErrorIs(t, role.Weight{Role: old, Weight: 2}.Validate(), role.ErrInvisible)

	w, err := role.Weights{}.Update([]role.Weight{{Role: old, Weight: 2}})
	require.NoError(t, err)
	b, err := w.MarshalJSON()
	require.NoError(t, err)
	var back role.Weights
	require.NoError(t, back.UnmarshalJSON(b))
	require.True(t, w.Equal(back))
	list, err := role.ParseWeights([]byte(`[{"role":"web\u00a0","weight":1}]`))
	require.NoError(t, err, "an operator can take it away")
	w, err = w.Update(list)
	require.NoError(t, err)
	require.Zero(t, w.Len())
}

// docs/resources.md §3: programs may make roles that people must not type.
func TestPastedRoles(t *testing.T) {
	_, err := role.Parse(`"a=b"`)
	require.NoError(t, err)
	_, err = role.ParseWeights([]byte(`{"eng":2}`))
	require.ErrorContains(t, err, "byte 0: an array expected, not")
}
