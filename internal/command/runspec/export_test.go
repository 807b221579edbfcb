package runspec

// The tests of scripts use the real flags of proffer submit. Package client imports this one, so they are external tests.

var (
	ScriptFlags    = scriptFlags
	ScriptSwitches = scriptSwitches
)

// TranslateSlurm returns our flags for the options of an #SBATCH line, and the options that have no translation.
func TranslateSlurm(line string) (flags, left []string, err error) {
	words, err := splitWords(line)
	advice := fromSlurm(words)
	return advice.flags, advice.left, err
}
