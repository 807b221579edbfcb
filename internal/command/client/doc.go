// Package client has the commands of users and operators. Most of them call a master and print its answer; init and user write the
// files of a secure cluster instead. Without a master, run starts a temporary cluster with the defaults of package serve.
//
// Each command is an exported variable. To add one, describe it with an operatorCommand, and list it in package command,
// which also has the tests against real daemons. The commands share these files:
//
//   - operator.go: common flags, calls to the master, retries and hints for errors
//   - change.go: calls that change something, and what a command says if their effect is not known
//   - operator_names.go: finding what an argument names
//   - operator_print.go, optional_columns.go: tables and --json
//   - submitted.go: the rows of submitted runs
package client
