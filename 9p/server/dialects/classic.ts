/** The requests that 9P2000 and 9P2000.u have and 9P2000.L does not. */
import { NONUNAME } from "../../principal.ts";
import { NineError } from "../../../os/mod.ts";
import { canWrite, O, Qt, S } from "../../qid.ts";
import { IOHDRSZ } from "../../wire/codec.ts";
import type { Message } from "../../wire/messages.ts";
import { Dm, DONT_TOUCH_LENGTH, type Stat } from "../../wire/stat.ts";
import { becomeFile, openedAsMade, openFid } from "./opening.ts";
import { type Fid, isDirectory } from "../fid.ts";
import {
  type Attr,
  type Change,
  type Creation,
  type MaybePromise,
  type RequestContext,
  then,
} from "../file_server.ts";
import type { Handlers, Session, SessionRequest } from "../session.ts";
import { createLink } from "./hard_link.ts";
import { MAJOR_MAX, makedev, MINOR_MAX, Open, openFlags, permissionsOfDm, statOf } from "../modes.ts";
import { checkNewName } from "./names.ts";
import { noteWriter, statAsWritten } from "./own_writes.ts";
import { attempt, recover } from "../../../lib/async/maybe_promise.ts";
import { flagsOf } from "../../flags_in_mode.ts";
import { checkChangeOfTarget, orStale, targetForStat } from "./links.ts";
import { noteNewFile, noteOpening } from "./copied_files.ts";

export const classic: Handlers<"Topen" | "Tcreate" | "Tstat" | "Twstat"> = {
  Topen(session, { fid: number, mode }, request) {
    const fid = session.fid(number, request).asClosedFile();
    const flags = openFlags(mode, session.codec.dialect);
    const removeOnClose = (mode & Open.RCLOSE) !== 0;
    if (isDirectory(session.server.qid(fid.node)) && ((flags & ~O.EXEC) !== O.RDONLY || removeOnClose)) {
      throw new NineError("EISDIR", `Open mode 0x${mode.toString(16)} for a directory: it can only be read`);
    }
    noteOpening(session, number, fid, flags);
    if (canWrite(flags)) noteWriter(session, fid.node, number);
    // The parent's write permission is needed now, not at the clunk (rule R22).
    const allowed = removeOnClose ? session.server.removable?.(fid.named, request) : undefined;
    const open = () => openFid(session, fid, flags, removeOnClose, request);
    const opened = then(allowed, () => session.ninePFuse?.open(number, fid, mode, request, open) ?? open());
    return session.during(fid, request, then(opened, (opened) => request.reply("Ropen", opened)));
  },

  Tcreate(session, message, request) {
    const fid = session.fid(message.fid, request).asClosedFile();
    const flags = openFlags(message.mode, session.codec.dialect);
    const removeOnClose = (message.mode & Open.RCLOSE) !== 0;
    request.names = [message.name];
    checkNewName(message.name);
    if (!isDirectory(session.server.qid(fid.node))) throw new NineError("ENOTDIR", "Tcreate in a file");
    if (message.perm & Dm.LINK && session.dialect === "9P2000.u") {
      return createLink(session, fid, message, request);
    }
    const type = typeOfPerm(message.perm);
    if (type === S.IFDIR && (flags !== O.RDONLY || removeOnClose)) {
      throw new NineError(
        "EISDIR",
        `Open mode 0x${message.mode.toString(16)} for a new directory: it can only be read`,
      );
    }
    const holder = session.server.holderOfNew?.(fid.node) ?? fid.node;
    const holderAttr = then(
      session.ninePFuse?.checkFolder(holder, request),
      () => session.server.getattr(holder, undefined, request),
    );
    const created = then(holderAttr, (dir) => {
      const what = creation(session, fid, message, type, dir);
      const kept = (flags & ~O.TRUNC) | (what.flags! & Qt.APPEND ? O.APPEND : 0);
      const became = (made: { node: unknown; handle: unknown }) =>
        then(
          openedAsMade(session, made, kept, request),
          (opened) =>
            then(becomeFile(session, message.fid, fid, opened, removeOnClose, request), () => made.node),
        );
      if (type === S.IFREG) {
        if (!session.server.create) return readOnly();
        const create = () => session.server.create!(fid.node, message.name, what, kept, request);
        return then(session.ninePFuse?.create(fid.node, message.name, create) ?? create(), became);
      }
      if (!session.server.make) return readOnly();
      return then(session.server.make(fid.node, message.name, what, request), (node) => {
        if (type === S.IFDIR) {
          // As with a new file, its creator may open it whatever its mode says.
          const maker: RequestContext = {
            user: { ...request.user, standing: "owner" },
            signal: request.signal,
          };
          const enter = () =>
            then(session.server.open?.(node, flags, maker), (handle) => became({ node, handle }));
          return attempt(enter, () => node, (thrown) => {
            // If the client is told that the create failed, the file must not remain.
            return then(recover(() => session.server.remove?.(node, request), () => {}), () => {
              throw thrown;
            });
          });
        }
        // Nothing is read through the fid that made a special file: it is not open.
        session.rebind(message.fid, fid, node, request);
        return node;
      });
    });
    return session.during(
      fid,
      request,
      then(created, (node) => {
        if (canWrite(flags)) noteWriter(session, node, message.fid);
        session.ninePFuse?.created(message.fid);
        if (type === S.IFREG) noteNewFile(session);
        request.reply("Rcreate", { qid: session.server.qid(node), iounit: session.msize - IOHDRSZ });
      }),
    );
  },

  Tstat(session, { fid: number }, request) {
    request.needsLength = true;
    const fid = session.fid(number, request).asFile();
    const stat = () => statAsWritten(session, fid, request);
    const describe = () => session.ninePFuse?.stat(fid, request, stat) ?? stat();
    return session.during(
      fid,
      request,
      then(
        fid.link === undefined ? describe() : orStale(describe),
        (attr) =>
          then(targetOf(session, fid, attr, request), (target) => {
            const name = fid.node === fid.root ? "/" : session.server.name(fid.named);
            const stat = statOf(name, attr, target, session.engine.principals, session.dialect!);
            request.reply("Rstat", { stat });
          }),
      ),
    );
  },

  Twstat(session, { fid: number, stat }, request) {
    const fid = session.fid(number, request).asFile();
    const { server } = session;
    return session.during(
      fid,
      request,
      then(server.getattr(fid.node, fid.handle, request), (attr) => {
        const change = changeOf(session, stat, attr);
        const name = stat.name === "" || stat.name === server.name(fid.named) ? undefined : stat.name;
        if (name !== undefined) checkNewName(name);
        if (fid.link !== undefined) checkChangeOfTarget(change);
        const allowed = session.ninePFuse?.checkChange(fid, change, request);
        const applied = then(allowed, () => apply(session, fid, change, name, request));
        return then(applied, () => request.reply("Rwstat", {}));
      }),
    );
  },
};

function readOnly(): never {
  throw new NineError("EROFS", "The file server cannot make files");
}

function targetOf(session: Session, fid: Fid, attr: Attr, request: SessionRequest): MaybePromise<string> {
  const wanted = session.dialect === "9P2000.u" && (attr.mode & S.IFMT) === S.IFLNK;
  return wanted ? targetForStat(session, fid.node, request) : "";
}

function typeOfPerm(perm: number): number {
  if (perm & Dm.DIR) return S.IFDIR;
  if (perm & Dm.SYMLINK) return S.IFLNK;
  if (perm & Dm.NAMEDPIPE) return S.IFIFO;
  if (perm & Dm.SOCKET) return S.IFSOCK;
  if (perm & Dm.DEVICE) return S.IFCHR;
  return S.IFREG;
}

/** open(5): a new file gets no permission that its directory does not have (rule R24). */
function creation(
  session: Session,
  fid: Fid,
  { perm, extension }: Message<"Tcreate">,
  type: number,
  dir: Attr,
): Creation {
  if (session.dialect !== "9P2000.u" && type !== S.IFREG && type !== S.IFDIR) {
    throw new NineError("EINVAL", `perm 0x${perm.toString(16)}: 9P2000 makes files and directories only`);
  }
  if (perm & Dm.LINK) throw new NineError("EOPNOTSUPP", "9P2000 has no hard links: 9P2000.u and .L have");
  const permissions = permissionsOfDm(perm, session.dialect!);
  const folderMask = type === S.IFDIR ? 0o777 : 0o666;
  const mask = session.ninePFuse?.creationMask ?? folderMask;
  const what: Creation = {
    mode: type | (permissions & (~mask | (dir.mode & mask))),
    uid: fid.user.name,
    flags: flagsOf(perm),
  };
  if (type === S.IFLNK) what.target = extension;
  if (type === S.IFCHR) {
    const [, kind, major, minor] = /^([bc]) (\d{1,4}) (\d{1,7})$/.exec(extension) ?? [];
    if (kind === undefined || Number(major) > MAJOR_MAX || Number(minor) > MINOR_MAX) {
      throw new NineError(
        "EINVAL",
        `A device is made by an extension like "c 1 3", not ${JSON.stringify(extension)}`,
      );
    }
    what.rdev = makedev(Number(major), Number(minor));
    if (kind === "b") what.mode = S.IFBLK | (what.mode & ~S.IFMT);
  }
  return what;
}

/** The change that a wstat asks for. EPERM or EINVAL for a field that cannot change (rule R34). */
function changeOf(session: Session, stat: Stat, attr: Attr): Change {
  const { dialect, engine } = session;
  const change: Change = {};
  if (stat.type !== 0xffff && stat.type !== 0) refuse("type", stat.type);
  if (stat.dev !== 0xffffffff && stat.dev !== 0) refuse("dev", stat.dev);
  const { qid } = stat;
  if (
    (qid.type !== 0xff && qid.type !== attr.qid.type) ||
    (qid.version !== 0xffffffff && qid.version !== attr.qid.version) ||
    (qid.path !== 0xffffffffffffffffn && qid.path !== attr.qid.path)
  ) refuse("qid", `${qid.type} ${qid.version} ${qid.path}`);
  if (stat.mode !== 0xffffffff) {
    const isDir = (attr.qid.type & Qt.DIR) !== 0;
    if (((stat.mode & Dm.DIR) !== 0) !== isDir) refuse("DMDIR", stat.mode.toString(16));
    const mode = permissionsOfDm(stat.mode, dialect!);
    // 9P2000 has no bits for setuid and its like: they stay.
    change.mode = dialect === "9P2000.u" ? mode : mode | (attr.mode & 0o7000);
    const flags = flagsOf(stat.mode);
    if (flags !== (attr.qid.type & (Qt.APPEND | Qt.EXCL | Qt.TMP))) change.flags = flags;
  }
  if (stat.length !== DONT_TOUCH_LENGTH) {
    if (attr.qid.type & Qt.DIR) {
      if (stat.length !== 0) throw new NineError("EISDIR", `A length of ${stat.length} for a directory`);
    } else if (stat.length > Number.MAX_SAFE_INTEGER) {
      throw new NineError("EFBIG", `A length of ${stat.length}; allowed: lengths below 2^53`);
    } else change.size = stat.length;
  }
  if (stat.atime !== 0xffffffff && dialect === "9P2000.u") change.atime = { sec: stat.atime, nsec: 0 };
  if (stat.mtime !== 0xffffffff) change.mtime = { sec: stat.mtime, nsec: 0 };
  const { principals } = engine;
  if (stat.nUid !== NONUNAME) change.uid = principals.user(stat.nUid);
  else if (stat.uid !== "" && stat.uid !== attr.uid) change.uid = named(stat.uid, (n) => principals.user(n));
  if (stat.nGid !== NONUNAME) change.gid = principals.group(stat.nGid);
  else if (stat.gid !== "" && stat.gid !== attr.gid) change.gid = named(stat.gid, (n) => principals.group(n));
  // A changed muid is ignored: Linux sends one.
  return change;
}

function refuse(field: string, value: number | string): never {
  throw new NineError("EPERM", `A wstat that changes ${field} to ${value}: that cannot be changed`);
}

/** A principal by its name; 9P2000 clients also write bare numbers. */
function named(name: string, byNumber: (n: number) => string): string {
  return /^\d{1,10}$/.test(name) ? byNumber(Number(name)) : name;
}

/** All of the change or nothing of it. */
function apply(
  session: Session,
  fid: Fid,
  change: Change,
  name: string | undefined,
  request: SessionRequest,
): MaybePromise<void> {
  const { server } = session;
  const changes = Object.keys(change).length > 0;
  if (!changes && name === undefined) {
    const sync = () => server.fsync?.(fid.node, fid.handle, false, request);
    return session.ninePFuse ? session.ninePFuse.sync(fid, sync) : sync();
  }
  const set = () => {
    if (!changes) return;
    if (!server.setattr) throw new NineError("EROFS", "The file server cannot change attributes");
    return server.setattr(fid.node, change, fid.handle, request);
  };
  if (name === undefined) return set();
  if (fid.node === fid.root) throw new NineError("EBUSY", "The root of the tree cannot be renamed");
  if (!server.rename) throw new NineError("EROFS", "The file server cannot rename files");
  const dir = server.parent(fid.named);
  const oldName = server.name(fid.named);
  // A replaced file could not be restored, so a rename combined with other changes must not replace one.
  const noReplace = session.listener.strict || changes;
  const rename = () => server.rename!(fid.named, dir, name, noReplace, request);
  const renamed = session.ninePFuse ? session.ninePFuse.rename(fid, name, request, rename) : rename();
  return then(renamed, () =>
    recover(set, (thrown) => {
      return then(server.rename!(fid.named, dir, oldName, true, request), () => {
        throw thrown;
      });
    }));
}
