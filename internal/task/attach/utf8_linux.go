package attach

import "golang.org/x/sys/unix"

// setUTF8 makes Backspace erase all bytes of a letter. After an error the terminal still works.
func setUTF8(terminal int) {
	if modes, err := unix.IoctlGetTermios(terminal, unix.TCGETS); err == nil {
		modes.Iflag |= unix.IUTF8
		_ = unix.IoctlSetTermios(terminal, unix.TCSETS, modes)
	}
}
