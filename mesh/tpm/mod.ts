/**
 * Quotes of a TPM 2.0: making them with raw commands, so that a node needs no TPM tools, and checking them.
 *
 * @module
 */
export { checkQuote, PCR_COUNT, publicKeyPem } from "./quote.ts";
export { quoteOf } from "./tpm.ts";
