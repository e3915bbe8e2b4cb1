import { parseFirmwareLog } from "../../mesh/attestation/tpm/mod.ts";
import { launchCommand, STARTER_VARIABLE } from "../../node/releases/versions/launch_command.ts";
import { reasonOf } from "../../os/mod.ts";
import { MEASURED_VARIABLE, PROGRAM } from "../layout.ts";
import { log } from "../report.ts";
import { mount, MS } from "../system.ts";
import { Measurer } from "./measurer.ts";

const FOLDER = "/run/measured";
const SECURITY = "/sys/kernel/security";

/** Returns the variables that make keeper and node ask before they start a program. */
export async function startMeasuring(tpm: string): Promise<Record<string, string>> {
  await new Measurer({ tpm, folder: FOLDER, release: PROGRAM, firmwareLog: firmwareLog() }).start();
  log("Measuring releases and servers into the TPM");
  const launch = launchCommand(PROGRAM);
  const args = launch.args.with(-1, new URL("./start_release.ts", import.meta.url).pathname);
  return { [MEASURED_VARIABLE]: FOLDER, [STARTER_VARIABLE]: JSON.stringify({ ...launch, args }) };
}

/** A verifier refuses a log that it cannot read, but compares the PCRs without one. */
function firmwareLog(): Uint8Array | undefined {
  try {
    mount("securityfs", SECURITY, "securityfs", MS.NOSUID);
    const bytes = Deno.readFileSync(`${SECURITY}/tpm0/binary_bios_measurements`);
    parseFirmwareLog(bytes);
    return bytes;
  } catch (thrown) {
    log(`The firmware has left no usable event log: ${reasonOf(thrown)}`);
  }
}
