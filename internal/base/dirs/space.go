package dirs

// Space is the size of a file system, and the part of it that is free for any user. An amount is 0 if the system does not count it.
type Space struct {
	Bytes, FreeBytes uint64
	Files, FreeFiles uint64
}
