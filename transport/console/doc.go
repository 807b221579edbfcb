// Package console is the master's web page; most programs get it through package daemon. It shows a cluster: its free and used resources,
// its tasks, and why frameworks wait for offers. [New] makes it, and the master serves it at /, together with the HTTP API:
//
//	page := console.New(node, api, console.Options{})
//	defer page.Close()
//	http.Serve(listener, page)
//
// The master decides what a viewer may see: the page reads with the authenticated principal ([mesosv1.WithPrincipal]).
//
// A browser asks for one list, and gets it as a small JSON document whenever it changes (document.go, live.go). So the page is fast even for
// large clusters, and after a lost connection the browser only connects again. The files of the page are in static. It loads no files from
// other hosts.
package console
