/**
 * Quotes of a TPM 2.0: making them with raw commands, so that a node needs no TPM tools, and checking them and their logs.
 *
 * @module
 */
export { checkQuote, PCR_COUNT, PROGRAMS_PCR, publicKeyPem } from "./quote.ts";
export { extendPrograms, quoteOf } from "./tpm.ts";
export {
  type BootPart,
  FIRMWARE_LOG_BYTES_MAX,
  type FirmwareEvent,
  parseFirmwareLog,
} from "./firmware_log.ts";
export { type BootLog, eventDigest, type ProgramEvent, PROGRAMS_MAX, replay } from "./boot_log.ts";
