import type { View } from "./screen.ts";

const PANES = 6;
/** One key: a control sequence of ECMA-48, an application cursor key, or a character. */
// deno-lint-ignore no-control-regex
const KEY = /\x1b\[[0-?]*[ -/]*[@-~]|\x1bO.|./gs;

/** The view after the typed text; undefined if it asks to quit. No key changes anything on the node. */
export function viewAfter(view: View, typed: string, pageLines: number): View | undefined {
  for (const [key] of typed.matchAll(KEY)) {
    if (["q", "\x03", "\x04"].includes(key)) return undefined;
    view = step(view, key.replace("\x1bO", "\x1b["), pageLines);
  }
  return view;
}

function step(view: View, key: string, pageLines: number): View {
  const scrolled = (lines: number) => ({ ...view, top: Math.max(0, view.top + lines) });
  if (/^[1-6]$/.test(key)) return { pane: Number(key) - 1, top: 0 };
  switch (key) {
    case "\t":
    case "\x1b[C":
      return { pane: view.pane === PANES - 1 ? undefined : (view.pane ?? -1) + 1, top: 0 };
    case "\x1b[Z":
    case "\x1b[D":
      return { pane: view.pane === 0 ? undefined : (view.pane ?? PANES) - 1, top: 0 };
    case "\x1b":
    case "0":
      return { top: 0 };
    case "j":
    case "\x1b[B":
      return scrolled(1);
    case "k":
    case "\x1b[A":
      return scrolled(-1);
    case " ":
    case "\x1b[6~":
      return scrolled(pageLines);
    case "\x1b[5~":
      return scrolled(-pageLines);
    default:
      return view;
  }
}
