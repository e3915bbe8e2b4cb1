import type { styleText } from "node:util";

/** Colours and the like, as `node:util` names them. */
export type Format = Parameters<typeof styleText>[0];

/** For the standard output. Plain where that is no terminal, where `NO_COLOR` is set, and where `TERM` is `dumb`. */
export const styled = stylesOf("stdout");

/** Likewise for the standard error. */
export const styledError = stylesOf("stderr");

type Styler = (format: Format, text: string) => string;

function stylesOf(stream: "stdout" | "stderr"): Styler {
  // Chosen once, at the first use: a listing styles thousands of names.
  let styler: Styler | undefined;
  return (format, text) => (styler ??= chooseStyler(stream))(format, text);
}

function chooseStyler(stream: "stdout" | "stderr"): Styler {
  const plain: Styler = (_, text) => text;
  // Scripts do not pay the 20 ms that loading node:process takes.
  if (!Deno[stream].isTerminal() && !Deno.env.has("FORCE_COLOR")) return plain;
  const { styleText } = globalThis.process.getBuiltinModule("node:util");
  if (styleText("red", "x", { stream: globalThis.process[stream] }) === "x") return plain;
  return (format, text) => styleText(format, text, { validateStream: false });
}
