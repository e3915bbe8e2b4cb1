import { concatenate } from "../../../lib/concatenate.ts";
import { Serial } from "../../../lib/async/serial.ts";
import { errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import { Device } from "./device.ts";
import { checkQuote, PROGRAMS_PCR, type Quote, quotedPcrs } from "./quote.ts";
import { ALG, Reader, selection, sized, u16, u32 } from "./structures.ts";

const COMMAND = {
  createPrimary: 0x131,
  quote: 0x158,
  flushContext: 0x165,
  pcrRead: 0x17e,
  pcrExtend: 0x182,
} as const;
const ENDORSEMENT_HIERARCHY = 0x4000000b;
const NIST_P256 = 3;
/** fixedTPM, fixedParent, sensitiveDataOrigin, userWithAuth, noDA, restricted and sign. */
const KEY_ATTRIBUTES = 0x50472;

/** A TPMT_PUBLIC without its point. */
const KEY_PARAMETERS = concatenate([
  u16(ALG.ecc),
  u16(ALG.sha256),
  u32(KEY_ATTRIBUTES),
  sized(),
  ...[ALG.null, ALG.ecdsa, ALG.sha256, NIST_P256, ALG.null].map(u16),
]);
/** A TPM derives a primary key from its seed and the template. Another template would void every pin. */
const KEY_TEMPLATE = sized(KEY_PARAMETERS, sized(new TextEncoder().encode("lux9 attestation key")), sized());

/** swtpm serves one connection at a time, and a TPM has room for few keys. */
const turn = new Serial();

/**
 * Has a TPM sign `data` of up to 32 bytes, and the PCRs of the boot. `path` is a device such as /dev/tpmrm0, or the unix
 * socket of swtpm. Nothing is stored or changed in the TPM.
 */
export function quoteOf(path: string, data: Uint8Array, hasPrograms = false): Promise<Quote> {
  const mask = quotedPcrs(hasPrograms);
  return turn.run(async () => {
    try {
      using device = await Device.open(path);
      const quote = { ...await sign(device, data, mask), pcrs: await readPcrs(device, mask) };
      checkQuote(quote, data);
      return quote;
    } catch (thrown) {
      throw new NineError(
        errnoOf(thrown),
        `The TPM at ${path} gave no quote: ${reasonOf(thrown)}. See mesh.tpm in lux9.yaml`,
      );
    }
  });
}

/** Extends `PROGRAMS_PCR` in the SHA-256 bank. */
export function extendPrograms(path: string, digest: string): Promise<void> {
  return turn.run(async () => {
    using device = await Device.open(path);
    await device.run(COMMAND.pcrExtend, [u32(1), u16(ALG.sha256), Uint8Array.fromHex(digest)], PROGRAMS_PCR);
  });
}

async function sign(device: Device, data: Uint8Array, mask: number): Promise<Omit<Quote, "pcrs">> {
  const noSecret = sized(sized(), sized());
  const noOutsideInfo = sized();
  const noPcrs = u32(0);
  const created = await device.run(
    COMMAND.createPrimary,
    [noSecret, KEY_TEMPLATE, noOutsideInfo, noPcrs],
    ENDORSEMENT_HIERARCHY,
  );
  const handle = created.number(4);
  const _parameterBytes = created.number(4);
  try {
    const area = new Reader(created.sized());
    area.take(KEY_PARAMETERS.length);
    const key = concatenate([area.coordinate(), area.coordinate()]).toHex();
    const quoted = await device.run(
      COMMAND.quote,
      [sized(data), u16(ALG.null), selection(mask)],
      handle,
    );
    const parameters = new Reader(quoted.take(quoted.number(4)));
    return { key, message: parameters.sized().toHex(), signature: parameters.rest().toHex() };
  } finally {
    // A failure here must not hide the one before it.
    await device.run(COMMAND.flushContext, [u32(handle)]).catch(() => {});
  }
}

async function readPcrs(device: Device, mask: number): Promise<string[]> {
  const values: string[] = [];
  for (let pcr = 0; mask >> pcr !== 0; pcr++) {
    if ((mask >> pcr & 1) === 0) continue;
    const answer = await device.run(COMMAND.pcrRead, [selection(1 << pcr)]);
    const _updates = answer.number(4);
    const banks = answer.number(4);
    if (banks === 1) answer.take(selection(0).length - 4);
    if (answer.number(4) !== 1) {
      throw new NineError("EOPNOTSUPP", "it has no SHA-256 bank; the firmware's setup turns that on");
    }
    values.push(answer.sized().toHex());
  }
  return values;
}
