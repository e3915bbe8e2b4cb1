import type { Message } from "../../wire/messages.ts";
import { NineError } from "../../../os/mod.ts";
import { type Fid, isDirectory } from "../fid.ts";
import { type MaybePromise, then } from "../file_server.ts";
import type { Request } from "../request.ts";
import type { Session } from "../session.ts";

/** Gives a fid's file another name in a directory. `name` is valid. */
export function link(
  session: Session,
  fid: Fid,
  dir: Fid,
  name: string,
  request: Request,
): MaybePromise<void> {
  const { server } = session;
  if (!server.link) throw new NineError("EOPNOTSUPP", "The file server cannot make hard links");
  if (isDirectory(server.qid(fid.node))) {
    throw new NineError("EPERM", "A directory cannot have a second name");
  }
  return session.during(fid, request, server.link(fid.node, dir.node, name, request));
}

/**
 * A Tcreate with DMLINK, by which 9P2000.u makes hard links: its extension is the number of a fid of the file. As with all
 * that is made, the directory's fid goes over to the new name.
 */
export function createLink(
  session: Session,
  dir: Fid,
  message: Message<"Tcreate">,
  request: Request,
): MaybePromise<void> {
  const [, number] = /^(\d{1,10})\n?$/.exec(message.extension) ?? [];
  if (number === undefined) {
    throw new NineError(
      "EINVAL",
      `A hard link is made by an extension like "7", a fid of the file, not ${
        JSON.stringify(message.extension)
      }`,
    );
  }
  const fid = session.fid(Number(number), request).asFile();
  request.user = dir.user;
  const { server } = session;
  const linked = then(
    link(session, fid, dir, message.name, request),
    () =>
      then(server.walk(dir.node, message.name, request), (node) => {
        session.rebind(message.fid, dir, node, request);
        request.reply("Rcreate", { qid: server.qid(node), iounit: 0 });
      }),
  );
  return session.during(dir, request, linked);
}
