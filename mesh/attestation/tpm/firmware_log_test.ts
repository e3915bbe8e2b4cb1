import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { FIRMWARE_LOG_BYTES_MAX, parseFirmwareLog } from "./firmware_log.ts";

/** As `attest --save` wrote it in tests/machine/uefi_vm_slow_test.ts. */
const LOG = Deno.readFileSync(new URL("testdata/ovmf_event_log.bin", import.meta.url));

Deno.test("parseFirmwareLog: finds the parts of a boot", () => {
  assert.deepEqual(parseFirmwareLog(LOG).flatMap(({ part }) => part ?? []), [
    "boot loader",
    "kernel",
    "command line",
    "initramfs",
  ]);
});

Deno.test("parseFirmwareLog: refuses a log that is cut, damaged or too large", () => {
  assert.throws(() => parseFirmwareLog(LOG.subarray(0, -1)), /cut short/);
  assert.throws(() => parseFirmwareLog(LOG.with(4, 0)), /format of TPM 2.0/);
  assert.throws(() => parseFirmwareLog(new Uint8Array(FIRMWARE_LOG_BYTES_MAX + 1)), /the limit/);
  assert.throws(
    () => parseFirmwareLog(Buffer.concat([LOG, new Uint8Array(100_000)])),
    /more than \d+ events/,
  );
  for (let at = 0; at < 600; at++) {
    try {
      parseFirmwareLog(LOG.with(at, 0xff));
    } catch (thrown) {
      assert.equal((thrown as { code?: string }).code, "EPROTO");
    }
  }
});
