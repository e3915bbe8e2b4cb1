import { PROGRAM_ROOT } from "../../os/mod.ts";
import { bundledCheckout } from "../../tools/test/bundled_checkout.ts";

let launcher: Promise<string> | undefined;

/** The launcher of this checkout as a release has it: bundled, which needs less time and memory than the source. */
export function bundledLauncher(): Promise<string> {
  return launcher ??= bundledCheckout(PROGRAM_ROOT).then((copy) => {
    console.log("Lux9 runs as the bundled program, as releases do.");
    return `${copy}/lux9`;
  });
}
