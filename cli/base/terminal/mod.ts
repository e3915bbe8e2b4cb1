/** Colours, widths and the progress line. */
export { isForeground, progress } from "./progress.ts";
export { type Format, styled, styledError } from "./style.ts";
export { widthOf } from "./width.ts";
