/** Where the bundled modules are. Each isolate has one flat folder in `dist/`, so every module is at the same depth. */
import { DIST } from "../../../node/releases/program/mod.ts";

export const MAIN = "cli/main.ts";

/** The way from any bundled module to the program's folder. */
export const TO_ROOT = "../..";

/** The folder for the isolate that starts with the source file `entry`. Its first module is `main.js`. */
export function outputFolder(entry: string): string {
  const name = entry === MAIN ? "cli" : entry.replace(/\.ts$/, "").replaceAll("/", "-");
  return `${DIST}/${name}`;
}
