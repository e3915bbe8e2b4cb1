import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { z } from "zod";
import { SIGNATURE_BYTES } from "../../lib/signing/mod.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { NineError } from "../../os/mod.ts";
import { BODIES, type Body, LATER_BODIES } from "./bodies.ts";
import { check, KEY, OPERATION_ID, pack, TIME, TPM_PIN, unpack } from "./fields.ts";
import { isSignedBy, type Signer } from "./key.ts";
import type { Operation, OperationId } from "./types.ts";

/** Including the signature. */
export const OPERATION_BYTES_MAX = 32 * 1024;
/** The most heads that one operation can name. With more, `merge` operations come first. */
export const SEEN_MAX = 64;
/** How many operations one key may write. */
export const NUMBER_MAX = 16_384;
/** The first field of an operation. A reader that does not know the format cannot read the rest. */
const FORMAT = 1;

const LIST = z.array(z.unknown());

/** `format author number time authority seen kind body`, and what later versions add. */
const CONTENT = z.tuple([
  z.literal(FORMAT),
  KEY,
  z.int().min(1).max(NUMBER_MAX),
  TIME,
  OPERATION_ID.nullable(),
  z.array(OPERATION_ID).max(SEEN_MAX),
  z.string().min(1).max(32),
  z.record(z.string(), z.unknown()),
], z.unknown());

export type Unsigned = Pick<Operation, "number" | "time" | "authority" | "seen" | "body">;

/** Signs an operation. Throws EINVAL for one that no member would accept. */
export function signOperation({ number, time, authority, seen, body }: Unsigned, signer: Signer): Operation {
  if (body.kind === "unknown") {
    throw new NineError(
      "EINVAL",
      "This change of the membership is from a newer Lux9, so this node cannot write it: update the node",
    );
  }
  if (number > NUMBER_MAX) {
    throw new NineError(
      "EINVAL",
      `This node has made the ${NUMBER_MAX} changes to the mesh that one key may make: join again with a new invitation`,
    );
  }
  const { kind, ...fields } = body;
  const encoded = z.safeEncode(BODIES[kind] as z.ZodType, fields);
  if (!encoded.success) {
    const [{ path, message }] = encoded.error.issues;
    throw new NineError("EINVAL", `${path.join(".")} of ${kind} is not possible: ${message}`);
  }
  const content = pack(
    z.encode(CONTENT, [
      FORMAT,
      signer.key,
      number,
      time,
      authority ?? null,
      [...seen],
      kind,
      encoded.data as Record<string, unknown>,
    ]),
  );
  const id = hashOf(content);
  const bytes = concatenate([signer.sign(statementOf(id)), content]);
  if (bytes.length > OPERATION_BYTES_MAX) {
    throw new NineError(
      "E2BIG",
      `An operation of ${bytes.length} bytes is too large; the limit is ${OPERATION_BYTES_MAX}`,
    );
  }
  return { id, bytes, author: signer.key, number, time, ...authority ? { authority } : {}, seen, body };
}

/** The id of an operation, without validating it. */
export function idOf(bytes: Uint8Array): OperationId {
  return hashOf(bytes.subarray(SIGNATURE_BYTES));
}

/** Parses an operation and checks its signature. Throws EPROTO if it is invalid. */
export function readOperation(bytes: Uint8Array): Operation {
  if (bytes.length > OPERATION_BYTES_MAX || bytes.length <= SIGNATURE_BYTES) {
    throw new NineError(
      "EPROTO",
      `An operation has ${bytes.length} bytes; the limit is ${OPERATION_BYTES_MAX}`,
    );
  }
  // The caller may reuse its buffer.
  const own = bytes.slice();
  const content = own.subarray(SIGNATURE_BYTES);
  const values = unpack(LIST, content, "An operation");
  if (typeof values[0] === "number" && values[0] > FORMAT) {
    throw new NineError(
      "EPROTO",
      `An operation has format ${values[0]}, and this program reads ${FORMAT}: update it`,
    );
  }
  const [, author, number, time, authority, seen, kind, fields] = check(CONTENT, values, "An operation");
  const id = hashOf(content);
  if (!isSignedBy(author, statementOf(id), own.subarray(0, SIGNATURE_BYTES))) {
    throw new NineError("EPROTO", `An operation is not signed by its author, ${author}`);
  }
  const body = readBody(kind, fields);
  return { id, bytes: own, author, number, time, ...authority ? { authority } : {}, seen, body };
}

function readBody(kind: string, fields: Record<string, unknown>): Body {
  if (!Object.hasOwn(BODIES, kind)) return { kind: "unknown", name: kind };
  const schema: z.ZodType<object> = BODIES[kind as keyof typeof BODIES];
  // The parts for attestation were added to the stored format, and all nodes must accept the same operations. So a malformed pin
  // is no pin, and an unknown level is the strictest one.
  const isLater = kind === "tpm" || Object.hasOwn(LATER_BODIES, kind);
  if (isLater && !schema.safeParse(fields).success) return { kind: "unknown", name: kind };
  if (kind === "admit" && !TPM_PIN.safeParse(fields.tpm).success) delete fields.tpm;
  if (kind === "share" && "require" in fields && fields.require !== "self-reported") fields.require = "tpm";
  // They ignore `isVault` too.
  if (fields.isVault !== true) delete fields.isVault;
  return { kind, ...check(schema, fields, `An operation of kind ${kind}`) } as Body;
}

function hashOf(content: Uint8Array): OperationId {
  return createHash("sha256").update("lux9 operation:").update(content).digest("hex");
}

/** The signed text. Its prefix separates these signatures from the others that a member's key makes. */
function statementOf(id: OperationId): Uint8Array {
  return Buffer.from(`lux9 operation ${id}`);
}
