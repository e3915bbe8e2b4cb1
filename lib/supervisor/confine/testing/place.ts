import type { ConfinedOptions } from "../confined.ts";

/** A temporary folder with a home in it, and the options to start a program there. */
export function place(): Disposable & { root: string; options: Omit<ConfinedOptions, "command"> } {
  const root = Deno.realPathSync(Deno.makeTempDirSync());
  const home = `${root}/home`;
  const stateFolder = `${root}/home/servers/test/state`;
  Deno.mkdirSync(stateFolder, { recursive: true });
  return {
    root,
    options: { name: "test", home, stateFolder, descriptors: {} },
    [Symbol.dispose]: () => Deno.removeSync(root, { recursive: true }),
  };
}
