/** Colours, widths and the progress line. help.ts is imported by itself, as it loads commander. */
export { isForeground, Progress, progress, type ProgressTerminal } from "./progress.ts";
export { type Format, styled, styledError } from "./style.ts";
export { widthOf } from "./width.ts";
