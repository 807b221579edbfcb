package command

import "github.com/proffer-go/proffer/internal/cli"

// operatorCommands look at a cluster, or change it.
var operatorCommands []cli.Command
