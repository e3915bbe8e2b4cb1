import { z } from "zod";
import { hex, KEY, NAME, OPERATION_ID, SIGNATURE, TIME, TPM_PIN } from "./fields.ts";

const KEYS_MAX = 64;
const MEMBERS_MAX = 512;
const COUNTS_MAX = 1024;

const ROLE = z.enum(["admin", "member", "reader", "relay"]);
const COUNTS = z.array(
  z.object({ author: z.string().regex(/^[-\w]{11}$/), number: z.int().min(0).max(2 ** 48 - 1) }),
)
  .max(COUNTS_MAX);

/** The fields of each kind of operation. Fields of later versions are ignored, but stay in the operation's bytes. */
const FIRST_BODIES = {
  /** The first operation of a mesh. Its id is the mesh's. */
  found: z.object({
    /** The mesh's name. */
    name: NAME,
    /** The name of the founder, who signs it. */
    founder: NAME,
    /** The public half of the recovery key, which outranks every member. */
    recovery: KEY,
  }),
  invite: z.object({
    /** The public half of the key that a joining node signs its request with. */
    key: KEY,
    role: ROLE,
    /** Makes a relay a vault. The stored format has no role for that. */
    isVault: z.literal(true).optional(),
    /** Seconds since 1970. */
    expires: TIME,
    /** How many nodes may join by it. */
    uses: z.int().min(1).max(1024),
    /** The joining node gets this name, even if another member has it. */
    replaces: NAME.optional(),
    /** The member that had that name for the inviter. Another partition may have given the same name to another key. */
    predecessor: addedLater(KEY),
    /** Makes a relay a guest of one shared volume. Whatever does not know guests gives it nothing, as to any relay. */
    only: addedLater(z.object({ share: OPERATION_ID, mayWrite: z.boolean() })),
  }),
  /** Admits a node. Signed by the member that the node connected to. */
  admit: z.object({
    invitation: OPERATION_ID,
    key: KEY,
    /** The name that it asks for. */
    name: NAME,
    /** Signature of `joinStatement` by the invitation's key, 64 bytes. */
    proof: SIGNATURE,
    /** The TPM that the node named in its request. */
    tpm: TPM_PIN.optional(),
  }),
  role: z.object({
    member: KEY,
    /** The operation that gave the member its former role. `Operations.write` fills it in. */
    instead: OPERATION_ID,
    role: ROLE,
    /** As in `invite`. */
    isVault: z.literal(true).optional(),
  }),
  remove: z.object({
    member: KEY,
    /**
     * The member's last operation that counts. It can undo what a stolen machine did, even if the remover had seen that.
     * Without it, all operations count that the remover had seen.
     */
    last: OPERATION_ID.optional(),
    /** The version vector of the member's records that stay valid. Of an author that it leaves out, none do. */
    counts: COUNTS,
  }),
  /** A member removes itself. */
  leave: z.object({ counts: COUNTS }),
  /** An admin gives a member a name, even if another member has it. */
  rename: z.object({
    member: KEY,
    name: NAME,
    /** The name that it gives up, which stays reserved. Absent if the operation only keeps a name from changing. */
    former: addedLater(NAME),
  }),
  /** An admin pins a member's TPM, or removes the pin. */
  tpm: z.object({ member: KEY, tpm: TPM_PIN.optional() }),
  /** Claims keys that sign records in volumes for the operation's author. They lose their rights when it does. */
  "volume-keys": z.object({
    keys: z.array(z.object({
      key: KEY,
      /** Signature of `volumeKeyStatement` by the key itself. A claim without it loses against one with it. */
      proof: SIGNATURE.optional(),
    })).min(1).max(KEYS_MAX),
  }),
  /** Shares a volume, or changes who may have it. */
  share: z.object({
    /** The volume's id. */
    volume: z.string().min(1).max(64),
    /** The volume's first `share`, if this one replaces its terms. That operation's id identifies the shared volume. */
    changes: OPERATION_ID.optional(),
    name: NAME,
    /** The members that may have it; absent for all. */
    with: z.array(KEY).max(MEMBERS_MAX).optional(),
    /** Only the sharer changes it. */
    isReadOnly: z.boolean(),
    /** Holders exchange it only with the sharer, and with members that attest at this level. */
    require: z.enum(["self-reported", "tpm"]).optional(),
    /** The share has ended, and only occupies its name. `with` is empty. */
    isEnded: addedLater(z.literal(true)),
  }),
  unshare: z.object({
    /** The first `share` of the volume. */
    share: OPERATION_ID,
  }),
  /** The author has a replica of a volume, or no longer has one. */
  copy: z.object({
    /** The first `share` of the volume. */
    share: OPERATION_ID,
    isHeld: z.boolean(),
  }),
  /** Records of a member that the author had accepted before it heard that the member may no longer write. They count too. */
  taken: z.object({ member: KEY, counts: COUNTS }),
  /** `/agreed` goes on from this state with this voter, because too many voters are lost. */
  era: z.object({
    /** One above the last. The fences of a later era than 9000 would not be exact as numbers. */
    number: z.int().min(1).max(9000),
    height: z.int().min(0).max(2 ** 48),
    /** The hash of the state. */
    state: hex(32),
    voter: KEY,
  }),
  /** Has no effect. It only joins heads, if there are more than one operation can name. */
  merge: z.object({}),
};

/**
 * The kinds of rule set 2. Stored history may have them from any member. So every member may sign them
 * still, and the rules ignore those whose author lacks the right.
 */
export const LATER_BODIES = {
  /** An admin ends an invitation. Nodes that have joined by it stay. */
  cancel: z.object({ invitation: OPERATION_ID }),
  /** An admin makes another member the owner of a shared volume. */
  "hand-over": z.object({ share: OPERATION_ID, member: KEY }),
  /** `share` and `unshare` by such an owner, for which the first rules demand an admin. */
  "owner-share": FIRST_BODIES.share,
  "owner-unshare": FIRST_BODIES.unshare,
  /** `copy` and `volume-keys` by a guest, which the first rules do not allow a relay. */
  "guest-copy": FIRST_BODIES.copy,
  "guest-keys": FIRST_BODIES["volume-keys"],
};

export const BODIES = { ...FIRST_BODIES, ...LATER_BODIES };

/** A field that was added to the stored format. All nodes must accept the same operations, so a malformed value counts as absent. */
function addedLater<Schema extends z.ZodType>(
  schema: Schema,
): z.ZodOptional<z.ZodCatch<z.ZodOptional<Schema>>> {
  return schema.optional().catch(undefined).optional();
}

type Kind = keyof typeof BODIES;
type Frozen<T> = T extends Uint8Array ? T : { readonly [Field in keyof T]: Frozen<T[Field]> };

export type BodyOf<K extends Kind> = K extends Kind ? Frozen<{ kind: K } & z.output<typeof BODIES[K]>>
  : never;

/** The content of an operation. */
export type Body =
  | BodyOf<Exclude<Kind, "role" | "merge">>
  | Omit<BodyOf<"role">, "instead"> & { readonly instead?: string }
  | { readonly kind: "merge" }
  /** An operation of a later version, with its kind there as `name`. It is stored and passed on. */
  | { readonly kind: "unknown"; readonly name: string };
