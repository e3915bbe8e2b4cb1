/** Only the commands that copy files need the ignore rules. */
export const loadIgnoredFiles = (): Promise<typeof import("./ignored_files.ts")> =>
  import(import.meta.resolve("./ignored_files.ts"));
