import { NineError, type Tree } from "../../../9p/mod.ts";
import { invitationSigner, parseInvitation } from "../../../mesh/membership/mod.ts";
import { recordInvitation, type Token } from "../../access/mod.ts";

/** Makes a new invitation end when the device that asked for it is revoked. Every route that hands one out calls this first. */
export async function tieInvitation(
  tree: Tree,
  line: string,
  httpFolder: string,
  maker: Token,
): Promise<void> {
  const { secret, expires } = parseInvitation(line, 0);
  const { key } = invitationSigner(secret);
  const { invitations = [] }: { invitations?: { id: string; key: string }[] } = JSON.parse(
    await tree.readText("/mesh/status.json"),
  );
  const open = invitations.find((one) => one.key === key);
  if (open) return await recordInvitation(httpFolder, maker, open.id, new Date(expires * 1000));
  if (expires * 1000 > Date.now()) {
    throw new NineError("EAGAIN", "The invitation was cancelled meanwhile: make another");
  }
}
