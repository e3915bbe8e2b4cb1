/** What commands show people on a terminal beside their output: help that fits, colours, and that long work goes on. */
export { HelpfulCommand } from "./help.ts";
export { isForeground, Progress, progress, type ProgressTerminal } from "./progress.ts";
export { type Format, styled, styledError } from "./style.ts";
