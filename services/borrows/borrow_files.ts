import { z } from "zod";
import { BORROW_KEYS_MAX, type BorrowStatus, isBorrowKey } from "../../9p/client_only.ts";
import { type FileServer, NineError, type RequestContext, serverSide } from "../../9p/mod.ts";
import { escapeText } from "../../lib/text/escape.ts";
import { type Borrows, loadBorrows, type Loan } from "../../namespace/mod.ts";
import { Errno, errnoName, errnoOf } from "../../os/mod.ts";
import { ctl, quoteWord, splitWords, type Stream } from "../../servers/ctl/mod.ts";
import { resolveLinks } from "../policies/links.ts";
import { volumeStore } from "../../node/policies/origins.ts";
import { jsonText } from "../../node/service/status_text.ts";
import type { Volumes } from "../volumes/volumes.ts";
import { BORROW_USAGE, parseBorrow } from "./borrow_line.ts";
import { Lines } from "./lines.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";

type Server = FileServer<object>;

const USAGE = `${BORROW_USAGE}, renew, release, join KEY… or end ID`;

const mountAnswer = z.object({
  tag: z.int(),
  keys: z.array(z.string().refine(isBorrowKey)).max(BORROW_KEYS_MAX),
  waits: z.boolean(),
});

/** `/borrows`, as docs/reference/borrow.md describes it. */
export async function borrowFiles(node: ServiceContext, volumes: Volumes): Promise<Server> {
  const { Borrows } = await loadBorrows();
  const borrows = new Borrows(node.namespace, {
    call: node.call,
    isControl: (top) => node.paths.isControl(top),
    async settled(store) {
      const name = volumes.opened().find((one) => volumeStore(one) === store);
      if (name !== undefined) await (await volumes.store(name)).paused();
    },
  });
  return ctl({
    status: { text: (call) => borrows.status(call).map(statusLine).join("") },
    "status.json": { text: (call) => jsonText(borrows.status(call)) },
    ctl: { mode: 0o666, isListed: false, isDialogue: true, stream: () => borrowDialogue(borrows, node) },
    mount: { mode: 0o600, isListed: false, isDialogue: true, stream: (call) => mountDialogue(borrows, call) },
  }, node.owned) as Server;
}

function statusLine({ id, state, kind, path, user, since, waiters, note }: BorrowStatus): string {
  return `${
    escapeText([`${id}`, state, kind, path, user, since, `${waiters}`, note].map(quoteWord).join(" "))
  }\n`;
}

/** One open of `ctl`: at most one borrow, which ends when the file is closed. Writes never wait; reads tell what happens. */
function borrowDialogue(borrows: Borrows, { namespace, audit }: ServiceContext): Stream {
  const lines = new Lines();
  let loan: Loan | undefined;
  let isUsed = false;

  async function borrow(kind: Loan["kind"], words: readonly string[], call: RequestContext): Promise<void> {
    const request = parseBorrow(kind, words);
    if (isUsed) throw new NineError("EINVAL", "Each open of this file takes one borrow: open it again");
    isUsed = true;
    try {
      const { path } = await resolveLinks(serverSide(namespace.server as Server, call), request.path, true);
      loan = await borrows.request(
        { ...request, path },
        {
          waiting: (reason) => lines.push(`waiting ${escapeText(reason)}`),
          held({ id, key, user, rule }) {
            audit.record({ user, action: "borrow", path, effect: "allow", rule });
            lines.push(`held ${id} ${key}`);
          },
          ended({ errno, message }) {
            lines.push(`ended ${errnoName(errno)} ${escapeText(message)}`);
            lines.end();
          },
        },
        call,
      );
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
      throw new NineError(
        "ENOENT",
        `${request.path} is not in the node's tree: only existing files and folders can be borrowed`,
      );
    } finally {
      isUsed = loan !== undefined;
    }
  }

  function own(): Loan {
    if (loan) return loan;
    throw new NineError("EINVAL", `This open file has no borrow: first write ${BORROW_USAGE}`);
  }

  function end(id: string, call: RequestContext): void {
    const found = borrows.loansOf(call).find((one) => `${one.id}` === id);
    if (!found) throw new NineError("ENOENT", `${call.user.name} has no borrow ${JSON.stringify(id)} to end`);
    borrows.end(found, `${call.user.name} has ended it`);
  }

  return {
    read: (max, signal) => lines.read(max, signal),
    close: () => loan && borrows.end(loan),
    command(line, call) {
      const [verb, ...words] = splitWords(line);
      if (verb === "shared" || verb === "exclusive") return borrow(verb, words, call);
      if (verb === "join" && words.every(isBorrowKey)) return borrows.callers.join(call, words);
      if (verb === "end" && words.length === 1) return end(words[0], call);
      if (verb !== "renew" && verb !== "release" || words.length > 0) {
        throw new NineError("EINVAL", `${JSON.stringify(verb)}: write ${USAGE}`);
      }
      // So a `release` that succeeds proves that the borrow has held until now.
      borrows.renew(own());
      if (verb === "release") borrows.end(own());
    },
  };
}

function mountDialogue(borrows: Borrows, call: RequestContext): Stream {
  const lines = new Lines();
  return {
    read: (max, signal) => lines.read(max, signal),
    close: borrows.callers.listen(call, {
      ask: (question) => lines.push(JSON.stringify(question)),
      end: () => lines.end(),
    }),
    command(line, call) {
      let answer: z.infer<typeof mountAnswer>;
      try {
        answer = mountAnswer.parse(JSON.parse(line));
      } catch {
        throw new NineError("EINVAL", 'Write an answer such as {"tag":1,"keys":[],"waits":true}');
      }
      borrows.answer(call, answer);
    },
  };
}
