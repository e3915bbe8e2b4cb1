/** The Worker that owns the index. */
import { reasonOf, Tree } from "../../9p/mod.ts";
import { CallChannel, invoke, supervised } from "../../lib/supervisor/mod.ts";
import { delegatedUname } from "../../node/users/mod.ts";
import { NO_INDEX } from "./crawler.ts";
import { Indexer } from "./indexer.ts";
import type { Calls, Report, Start } from "./messages.ts";
import { ForeignIndex, SearchIndex, State } from "./search_index.ts";
import { excerptOf } from "./terms.ts";

const port = self as unknown as {
  onmessage: (event: MessageEvent) => void;
  postMessage(report: Report, transfer?: Transferable[]): void;
};

const SQLITE_CORRUPT = 11;
const SQLITE_NOTADB = 26;
let tree: Tree | undefined;

supervised();

port.onmessage = ({ data }) => serve(data).catch(fault);

async function serve({ socket, folder, isFirst }: Start): Promise<void> {
  // The index has the text of all files, so only the owner may read it. The home may be inside a served folder.
  Deno.mkdirSync(folder, { recursive: true, mode: 0o700 });
  Deno.writeTextFileSync(`${folder}/${NO_INDEX}`, "");
  const index = new SearchIndex(`${folder}/index.db`);
  if (isFirst) index.retryRefused();
  tree = await Tree.dial({ net: "unix", path: socket }, { uname: delegatedUname({}) });
  const indexer = new Indexer(tree, index, folder, fault);
  const calls: Calls = {
    take: (changes) => indexer.take(changes),
    settle: () => indexer.settle(),
    candidates: (...args) => index.candidates(...args),
    absent: (...args) => index.inState(State.ABSENT, ...args),
    cut: (...args) => index.inState(State.CUT, ...args),
    excerpts: (terms, ids) => ids.map((id) => excerptOf(index.text(id), terms)),
    status: () => ({ ...indexer.progress, ...index.counts() }),
  };
  const channel = new CallChannel({
    post: (message, transfer) => port.postMessage(message, transfer),
    async serve(call) {
      try {
        return await invoke(calls, call);
      } catch (thrown) {
        // The index may be damaged. The fault ends this Worker, so the caller gets EAGAIN instead of this error.
        fault(thrown);
        throw thrown;
      }
    },
  });
  port.onmessage = ({ data }) => channel.receive(data);
  port.postMessage({ kind: "ready" });
}

function fault(thrown: unknown): void {
  const { errcode = 0, code = "" } = thrown as { errcode?: number; code?: string };
  const isDamaged = thrown instanceof ForeignIndex ||
    [SQLITE_CORRUPT, SQLITE_NOTADB].includes(errcode & 0xff) ||
    /^Z_/.test(code);
  port.postMessage({ kind: "fault", reason: tree?.client.end ? undefined : reasonOf(thrown), isDamaged });
}
