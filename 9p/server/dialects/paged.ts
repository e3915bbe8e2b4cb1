/** Reads and writes whose data lies in a page. The page is the server's from the request until its reply or Rflush. */
import { give, type Page, PAGE_BYTES } from "../../../lib/pages/page.ts";
import { NineError } from "../../../os/mod.ts";
import { isDirectory } from "../fid.ts";
import { type MaybePromise, then } from "../file_server.ts";
import type { Handlers, Session, SessionRequest } from "../session.ts";
import { readFile, writeFile } from "./common.ts";

export const paged: Handlers<"Tpread" | "Tpwrite"> = {
  Tpread: (session, { fid: number, offset, count, page }, request) =>
    withPage(session, page, count, request, (into) => {
      const fid = session.fid(number, request);
      fid.asFile().opened("read");
      const { server } = session;
      if (isDirectory(server.qid(fid.node))) throw new NineError("EISDIR", "Tpread of a directory");
      if (!server.read) throw new NineError("EOPNOTSUPP", "The file server cannot read files");
      const read = then(
        readFile(session, fid, offset, into, request) as MaybePromise<number | Uint8Array>,
        (data) => {
          if (request.dropped) return;
          request.reply("Rpread", { count: typeof data === "number" ? data : copy(data, into) });
        },
      );
      return session.during(fid, request, read);
    }),

  Tpwrite: (session, { fid: number, offset, count, page }, request) =>
    withPage(session, page, count, request, (data) => {
      const fid = session.fid(number, request);
      const written = writeFile(session, fid, offset, data, request);
      return session.during(fid, request, then(written, (count) => request.reply("Rpwrite", { count })));
    }),
};

function copy(data: Uint8Array, into: Uint8Array): number {
  if (data.byteLength > into.byteLength) {
    throw new NineError(
      "EIO",
      `The file server gave ${data.byteLength} bytes for a read of ${into.byteLength}`,
    );
  }
  into.set(data);
  return data.byteLength;
}

function withPage(
  session: Session,
  number: number,
  count: number,
  request: SessionRequest,
  use: (bytes: Uint8Array) => MaybePromise<void>,
): MaybePromise<void> {
  if (count > PAGE_BYTES) throw new NineError("EPROTO", `${count} bytes in a page, which has ${PAGE_BYTES}`);
  const page: Page = session.outlet.pages!.accept(number);
  // The reply gives the page back, so the view ends before any reply is written, an error too.
  request.beforeEnd = () => give(page, "peer");
  return use(page.bytes.subarray(0, count));
}
