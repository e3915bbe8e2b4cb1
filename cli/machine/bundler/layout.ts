/** Where the bundled modules are. Each isolate has one flat folder, so every module is at the same depth. */

export const MAIN = "cli/main.ts";

/** The way from any module in `dist/` to the program's folder. */
export const TO_ROOT = "../..";

/** The programs of the translators' confined processes. Other processes run from source. */
export const CONFINED_PROGRAMS: readonly string[] = [
  "translators/engine/process/main.ts",
  "translators/engine/modules/compile_process.ts",
];

/** The name of the folder for the isolate that starts with the source file `entry`. Its first module is `main.js`. */
export function outputFolder(entry: string): string {
  return entry === MAIN ? "cli" : entry.replace(/\.ts$/, "").replaceAll("/", "-");
}
