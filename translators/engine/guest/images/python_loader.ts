/** The host's side of python_loader.py. They talk by the import that reads packed files, since every interpreter has it. */
import { PROGRAM_ROOT } from "../../../../os/mod.ts";
import type { ComponentOptions } from "../../../wasi/preview2/mod.ts";
import { PYTHON_SEED_BYTES } from "../changing_inputs.ts";
import { isShared, type Loading } from "./loading.ts";

const LOADER = "/lux9/loader.py";
const ENCODER = new TextEncoder();

let source: Uint8Array | undefined;

/** Makes the interpreter run the loader, in the way that it tries a script at installation. */
export function withPythonLoader(loading: Loading, ofRun: ComponentOptions): ComponentOptions {
  const { options } = loading;
  let hasBegun = false;
  return {
    ...options,
    env: [
      ...options.env,
      ["LUX9_SCRIPT", JSON.stringify({ main: LOADER, types: {}, sources: [] })],
      ["LUX9_LOAD_ONLY", "1"],
    ],
    random: {
      fill(into) {
        // The interpreter seeds the module random when it starts. It gets zeros here, and the real seed in each run.
        if (hasBegun) options.random.fill(into);
      },
    },
    packedFile(path, open) {
      if (path === LOADER) {
        hasBegun = true;
        return source ??= Deno.readFileSync(
          `${PROGRAM_ROOT}/translators/engine/guest/images/python_loader.py`,
        );
      }
      if (path === "/lux9/script") return ENCODER.encode(new Map(ofRun.env).get("LUX9_SCRIPT"));
      if (path === "/lux9/loaded" && open.size !== options.preopens.length) {
        loading.stop("leaves a file open");
      }
      if (path.startsWith("/lux9/stop/")) loading.stop(path.slice("/lux9/stop/".length));
      return options.packedFile!(path, open);
    },
  };
}

/** Gives a loaded script its run's arguments, variables and seed, which the interpreter reads only in its first instance. */
export function withPythonRun(options: ComponentOptions): ComponentOptions {
  return {
    ...options,
    packedFile(path, open) {
      if (path === "/lux9/run") {
        const variables = options.env.filter((pair) => !isShared(pair) && pair[0] !== "LUX9_SCRIPT");
        return ENCODER.encode(JSON.stringify([options.args, variables]));
      }
      if (path !== "/lux9/seed") return options.packedFile!(path, open);
      const seed = new Uint8Array(PYTHON_SEED_BYTES);
      options.random.fill(seed);
      return seed;
    },
  };
}
