import { Buffer } from "node:buffer";
import { createCipheriv, createDecipheriv, createHash, createHmac, randomBytes } from "node:crypto";
import { Slice } from "../../../../lib/async/turns.ts";
import { KEY_BYTES, secretInPem, sharedSecret, SIGNATURE_BYTES } from "../../../../lib/signing/mod.ts";
import { isSignedBy, type Key, type OperationId, type Signer, signerOf } from "../../../membership/mod.ts";

/**
 * A writer's heads, as every member passes them on and only the chosen holders can read them:
 *
 *     version[1] author[32] nonce[16] sealed[72] slot[20]… signature[64]
 *
 * `sealed` is `share[32] records[8] digest[16]` under AES-128-GCM, with a key that is used once. A slot is
 * `HMAC-SHA-256(pair key, author nonce)[0..20]`, with that key XORed into its last 16 bytes. The pair key comes from the keys
 * of author and recipient, so there is no group key that a member could keep after losing access.
 *
 * Random slots fill the message up to a size that depends on the number of members alone, and the slots are sorted. So nobody
 * learns how many can read it, or who.
 */
const VERSION = 1;
const NONCE_BYTES = 16;
const HEAD_BYTES = 1 + KEY_BYTES + NONCE_BYTES;
const SHARE_BYTES = 32;
const PLAIN_BYTES = SHARE_BYTES + 8 + 16;
const SLOTS_AT = HEAD_BYTES + PLAIN_BYTES + 16;
const MARK_BYTES = 4;
const CIPHER_KEY_BYTES = 16;
const SLOT_BYTES = MARK_BYTES + CIPHER_KEY_BYTES;
/** A volume with more holders hints at as many of them, chosen at random. */
const SLOTS_MAX = 512;
const IV = new Uint8Array(12);

export interface Heads {
  readonly share: OperationId;
  readonly has: string;
}

/** Seals and opens the heads of one member in one mesh. */
export class SealedHeads {
  readonly #secret: Uint8Array;
  readonly #signer: Signer;
  readonly #context: Buffer;
  /** Undefined for a key with which no secret can be shared. */
  readonly #pairKeys = new Map<Key, Uint8Array | undefined>();

  /** `secret` is the member's, as PEM. */
  constructor(secret: string, mesh: string) {
    this.#secret = secretInPem(secret);
    this.#signer = signerOf(secret);
    this.#context = Buffer.from(`lux9 heads ${mesh}\0`);
  }

  /** `members`: how many others the mesh has. */
  async seal({ share, has }: Heads, recipients: readonly Key[], members: number): Promise<Uint8Array> {
    const head = Buffer.concat([
      Buffer.of(VERSION),
      Buffer.from(this.#signer.key, "hex"),
      randomBytes(NONCE_BYTES),
    ]);
    const [records, digest] = has.split("-");
    const plain = Buffer.from(share + Number(records).toString(16).padStart(16, "0") + digest, "hex");
    const cipherKey = randomBytes(CIPHER_KEY_BYTES);
    const cipher = createCipheriv("aes-128-gcm", cipherKey, IV);
    const sealed = Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);

    const count = Math.min(Math.max(1, members), SLOTS_MAX);
    const first = Math.floor(Math.random() * recipients.length);
    const slots: Uint8Array[] = [];
    const slice = new Slice();
    for (let i = 0; i < count; i++) {
      const pad = i < recipients.length
        ? this.#pad(recipients[(first + i) % recipients.length], head)
        : undefined;
      slots.push(
        pad?.map((byte, at) => at < MARK_BYTES ? byte : byte ^ cipherKey[at - MARK_BYTES]) ??
          randomBytes(SLOT_BYTES),
      );
      await slice.yieldIfDue();
    }
    const body = Buffer.concat([head, sealed, ...slots.sort(Buffer.compare)]);
    return new Uint8Array(Buffer.concat([body, this.#signer.sign(Buffer.concat([this.#context, body]))]));
  }

  /** Whether the message is of a later release, which this one cannot judge. */
  isLater(message: Uint8Array): boolean {
    return message[0] > VERSION;
  }

  /** The key that signed the message; undefined if it is malformed or forged. Every member can check that. */
  authorOf(message: Uint8Array): Key | undefined {
    const slots = (message.length - SLOTS_AT - SIGNATURE_BYTES) / SLOT_BYTES;
    if (message[0] !== VERSION || !Number.isInteger(slots) || slots < 1 || slots > SLOTS_MAX) {
      return undefined;
    }
    const author = message.subarray(1, 1 + KEY_BYTES).toHex();
    const signed = Buffer.concat([this.#context, message.subarray(0, -SIGNATURE_BYTES)]);
    return isSignedBy(author, signed, message.subarray(-SIGNATURE_BYTES)) ? author : undefined;
  }

  /** The heads in a message that `authorOf` has accepted; undefined if they are not for this member. */
  open(message: Uint8Array, author: Key): Heads | undefined {
    const pad = this.#pad(author, message.subarray(0, HEAD_BYTES));
    if (pad === undefined) return undefined;
    let at = SLOTS_AT;
    const end = message.length - SIGNATURE_BYTES;
    while (at < end && pad.subarray(0, MARK_BYTES).some((byte, i) => byte !== message[at + i])) {
      at += SLOT_BYTES;
    }
    if (at === end) return undefined;
    const cipherKey = pad.subarray(MARK_BYTES).map((byte, i) => byte ^ message[at + MARK_BYTES + i]);
    try {
      const cipher = createDecipheriv("aes-128-gcm", cipherKey, IV);
      cipher.setAuthTag(message.subarray(HEAD_BYTES + PLAIN_BYTES, SLOTS_AT));
      const plain = Buffer.concat([
        cipher.update(message.subarray(HEAD_BYTES, HEAD_BYTES + PLAIN_BYTES)),
        cipher.final(),
      ]);
      const share = plain.subarray(0, SHARE_BYTES);
      const digest = plain.subarray(SHARE_BYTES + 8);
      return { share: share.toHex(), has: `${plain.readBigUInt64BE(SHARE_BYTES)}-${digest.toHex()}` };
    } catch {
      // Another member's slot has the same mark, or the author sealed nonsense.
      return undefined;
    }
  }

  #pad(other: Key, head: Uint8Array): Uint8Array | undefined {
    const pairKey = this.#pairKeys.getOrInsertComputed(other, () => {
      try {
        const shared = sharedSecret(this.#secret, Uint8Array.fromHex(other));
        return createHash("sha256").update(this.#context).update(shared).digest();
      } catch {
        return undefined;
      }
    });
    return pairKey &&
      new Uint8Array(createHmac("sha256", pairKey).update(head.subarray(1)).digest().subarray(0, SLOT_BYTES));
  }
}
