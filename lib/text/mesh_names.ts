/** The one rule by which commands and the node find a member or a shared volume by the name that a user has typed. */
import { NineError } from "../../os/mod.ts";

interface NamedMember {
  readonly name: string;
  readonly formerNames?: readonly string[];
}

interface NamedShare {
  readonly name: string;
  /** The name of its owner. */
  readonly sharer: string;
  /** The replica on this node, which can have another name. */
  readonly here?: { readonly name: string };
}

/** Only the exact present name finds a member. Throws ENOENT with the name that was probably meant. */
export function findMember<Member extends NamedMember>(members: readonly Member[], typed: string): Member {
  const found = members.find(({ name }) => name === typed);
  if (found !== undefined) return found;
  const renamed = members.find(({ formerNames }) => formerNames?.includes(typed));
  const hint = renamed
    ? `that node is called ${renamed.name} now`
    : `it has ${members.map(({ name }) => name).join(", ")}`;
  throw new NineError("ENOENT", `The mesh has no member ${JSON.stringify(typed)}; ${hint}`);
}

/** Finds a share by its name in the mesh, by the name of its replica here, or as `OWNER:NAME`. Throws unless exactly one matches. */
export function findShare<Share extends NamedShare>(shares: readonly Share[], typed: string): Share {
  const found = shares.filter((share) => [share.name, share.here?.name, fullName(share)].includes(typed));
  if (found.length === 1) return found[0];
  if (found.length === 0) {
    const names = shares.map(({ name }) => name).join(", ");
    throw new NineError(
      "ENOENT",
      `The mesh shares no volume ${JSON.stringify(typed)}; it shares ${names || "none"}`,
    );
  }
  const choices = found.map((share) =>
    `${fullName(share)} for ${share.name === typed ? "the mesh's" : "this node's"} volume of that name`
  );
  throw new NineError("EINVAL", `${JSON.stringify(typed)} is ambiguous: write ${choices.join(", or ")}`);
}

/** A name for `findShare` that is never ambiguous. It is the plain one if possible, which an older running node knows too. */
export function exactName(shares: readonly NamedShare[], share: NamedShare): string {
  return shares.some(({ name, here }) => name !== share.name && here?.name === share.name)
    ? fullName(share)
    : share.name;
}

function fullName({ sharer, name }: NamedShare): string {
  return `${sharer}:${name}`;
}
