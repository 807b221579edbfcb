package browsertest

import (
	"context"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/workerpool"
	"github.com/proffer-go/proffer/transport/console"
)

// offScreen lists the cells that are hidden although they have a value, and those that need a sideways scroll.
const offScreen = `[...document.querySelectorAll("main td, main dd, main input, main select")].filter((cell) => {
	const hasValue = cell.textContent.trim() && cell.textContent !== "–";
	return cell.checkVisibility() ? cell.getBoundingClientRect().right > innerWidth : hasValue && !cell.closest("details");
}).map((cell) => cell.textContent)`

// faint lists the texts with a contrast below 4.5 to 1, by the formula of WCAG 2.
const faint = `(() => {
	const channels = (colour) => colour.match(/[\d.]+/g).map(Number);
	const luminance = (colour) => channels(colour).slice(0, 3).map((c) => c / 255)
		.map((c) => (c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4)).reduce((sum, c, i) => sum + c * [0.2126, 0.7152, 0.0722][i], 0);
	const ground = (e) => (channels(getComputedStyle(e).backgroundColor)[3] === 0 ? ground(e.parentElement) : getComputedStyle(e).backgroundColor);

	return [...document.querySelectorAll("body *")].filter((e) => {
		if (!e.checkVisibility() || ![...e.childNodes].some((node) => node.data?.trim())) return false;
		const [darker, lighter] = [getComputedStyle(e).color, ground(e)].map(luminance).sort((a, b) => a - b);
		return (lighter + 0.05) / (darker + 0.05) < 4.5;
	}).map((e) => e.textContent);
})()`

func useColours(t *testing.T, ctx context.Context, scheme string) {
	features := []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}
	_, err := chromedp.Call(ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: features})
	require.NoError(t, err)
}

func TestEveryTabCanBeReadOnAPhone(t *testing.T) {
	url := busy(t)
	ctx := open(t, 390)
	do(t, ctx, chromedp.EmulateViewport(390, 800), chromedp.Navigate(url))
	shows(t, ctx, "CPU hours by team")

	for _, view := range tabs {
		goTo(t, ctx, view, map[string]string{"whatif": "change=weight&role=research&weight=8"}[view])
		holds(t, ctx, "document.querySelector('tbody tr, .empty') !== null")
		require.Empty(t, ask[[]string](t, ctx, offScreen), view)

		for _, scheme := range []string{"light", "dark"} {
			useColours(t, ctx, scheme)
			require.Empty(t, ask[[]string](t, ctx, faint), "%s, %s", view, scheme)
		}
	}
}

func TestSkipLinkStaysOnItsTab(t *testing.T) {
	ctx := visit(t, threeAgents(t)+"/#agents")
	showsView(t, ctx, "agents")

	do(t, ctx, chromedp.KeyEvent("\t\r"))
	holds(t, ctx, "document.activeElement.id === 'content' && location.hash === '#agents'")
}

func TestFilterBelongsToItsTab(t *testing.T) {
	ctx := visit(t, threeAgents(t)+"/#agents")
	enter(t, ctx, "input[type=search]", "S1")
	holds(t, ctx, "document.querySelectorAll('tbody tr').length === 1")

	click(t, ctx, "Frameworks")
	showsView(t, ctx, "frameworks")
	hasValue(t, ctx, "input[type=search]", "")

	ask[any](t, ctx, "history.back()")
	hasValue(t, ctx, "input[type=search]", "S1")
}

func TestOnlyChangedRowsAreDrawnAgain(t *testing.T) {
	pool := workerpool.Start(t)
	for _, name := range []string{"a", "b", "c", "d"} {
		pool.AddWorker(name)
	}
	pool.Call("gold", 31)

	ctx := visit(t, pool.Serve(console.Options{})+"/#tasks?limit=1000")
	matches(t, ctx, ".choice", "running 31")

	ask[any](t, ctx, `{
		window.cells = 0;
		const create = document.createElement.bind(document);
		document.createElement = (tag) => { cells += tag === "td"; return create(tag); };
	}`)
	pool.Call("gold", 1)
	matches(t, ctx, ".choice", "running 32")
	matches(t, ctx, "tbody tr:first-child", `\s([2-9]|\d\d) s$`)

	const cellsOfARow = 8
	require.LessOrEqual(t, ask[int](t, ctx, "cells"), 5*cellsOfARow, "the new task has a few states")
}
