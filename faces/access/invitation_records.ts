/** Records which device made an invitation to the mesh, so that revoking the device cancels it. */
import { ignoreErrno, NineError, reasonOf } from "../../os/mod.ts";
import { isLive, lineageOf, type Token, Tokens } from "./tokens.ts";

/** `id` is the invitation's id in the mesh. Hand out the invitation only after this has succeeded. */
export async function recordInvitation(
  httpFolder: string,
  maker: Token,
  id: string,
  expires: Date,
): Promise<void> {
  const records = new Tokens(httpFolder, "invitations");
  const { token } = await records.create({
    kind: "invitation",
    name: id,
    ...lineageOf(maker),
    expires: expires.toISOString(),
  });
  if (records.isRevoked(token)) throw new NineError("EACCES", "This device was revoked meanwhile");
}

/**
 * Cancels the invitations of revoked devices, and returns their ids. `cancel` throws ENOENT for one that is no longer open.
 * After any other failure the record stays for the next call, and this throws when it has tried all.
 */
export async function cancelRevokedInvitations(
  httpFolder: string,
  cancel: (id: string) => Promise<void>,
): Promise<string[]> {
  const records = new Tokens(httpFolder, "invitations");
  const cancelled: string[] = [];
  const failures: string[] = [];
  for (const record of records.list().filter((one) => !records.works(one))) {
    const id = record.name!;
    try {
      if (isLive(record, Date.now())) {
        await ignoreErrno(
          ["ENOENT"],
          cancel(id).then(() => cancelled.push(id)),
        );
      }
      await ignoreErrno(["ENOENT"], records.revoke(record.id));
    } catch (thrown) {
      failures.push(`${id} (${reasonOf(thrown)})`);
    }
  }
  if (failures.length === 0) return cancelled;
  throw new NineError(
    "EBUSY",
    `The device is revoked, but these invitations are not cancelled yet: ${failures.join(", ")}. ` +
      'The node tries again when it starts, or run "lux9 invite --cancel ID"',
  );
}
