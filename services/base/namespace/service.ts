import { Errno, errnoOf, NineError, type RequestContext } from "../../../9p/mod.ts";
import type { Namespace, Order } from "../../../namespace/mod.ts";
import { escapeText } from "../../../lib/text/escape.ts";
import { quoteWord, splitWords } from "../../../servers/ctl/mod.ts";
import { addOrAwait, isServerAway } from "../../../node/mounts/mod.ts";
import { declareService, DESCRIPTION } from "../../../node/service/declaration.ts";
import { jsonText } from "../../../node/service/status_text.ts";

const USAGE = "bind [-abcs] OLD NEW, import [-abcs] ADDRESS NEW [ANAME] or unmount [OLD] NEW";

/** `/ns`: what is mounted where; and the lines of `/ctl` that change it. */
export const namespaceControl = declareService({
  name: "namespace",
  paths: { ctl: { kind: "control", isReserved: true }, ns: DESCRIPTION, "ns.json": DESCRIPTION },
  start({ namespace, servers, paths, owned }) {
    const stopping = new AbortController();
    const node = { namespace, owned, stopping: stopping.signal };

    function declared(path: string) {
      const { kind, openTo = [] } = paths.of(path.slice(1)) ?? {};
      return kind && { kind, openTo };
    }

    async function change(line: string, by: RequestContext): Promise<void> {
      const [command, ...words] = splitWords(line);
      const flags = words.filter((word) => /^-[abcs]+$/.test(word)).join("");
      const names = words.filter((word) => !/^-[abcs]+$/.test(word));
      const order: Order = flags.includes("b") ? "before" : flags.includes("a") ? "after" : "replace";
      const options = {
        order,
        label: names[0],
        skipAway: flags.includes("s"),
        ...(flags.includes("c") ? { create: true } : {}),
      };
      const [source, at, aname = ""] = names;
      const isBind = command === "bind" && names.length === 2;
      const isImport = command === "import" && (names.length === 2 || names.length === 3);
      // A second member of the same source would leave the union failing on the first.
      const mayBeMember = (isBind || isImport && aname === "") && options.skipAway && order !== "replace";
      if (mayBeMember && namespace.skipWhileAway(at, options, by)) return;
      if (isBind) {
        return await addOrAwait(node, {
          at,
          options,
          add: (options, call) => namespace.bind(source, at, call, options),
          isAway: (thrown) => errnoOf(thrown) === Errno.ENOTCONN,
        }, by);
      }
      if (isImport) {
        const server = await servers.remote(source, aname);
        return await addOrAwait(node, {
          at,
          options,
          add: (options, call) => namespace.mount(server, at, call, { ...options, isForeign: true }),
          isAway: (thrown) => isServerAway(source, thrown),
          async ended() {
            if (!namespace.uses(server)) await servers.close(server);
          },
        }, by);
      }
      if (command === "unmount" && names.length === 1) return namespace.unmount(names[0], by);
      if (command === "unmount" && names.length === 2) return namespace.unmount(names[1], by, names[0]);
      throw new NineError("EINVAL", `${JSON.stringify(line)}: write ${USAGE}`);
    }

    return {
      files: {
        ns: { text: () => nsText(namespace) },
        "ns.json": {
          text: () => jsonText(namespace.mounts().map((one) => ({ ...one, ...declared(one.path) }))),
        },
      },
      commands: { bind: change, import: change, unmount: change },
      usage: USAGE,
      stop: () => stopping.abort(),
    };
  },
});

/** One line for each member, with the flags of `bind`. A label describes its source, and need not be a path of the tree. */
function nsText(namespace: Namespace): string {
  const lines = namespace.mounts().flatMap(({ path, members }) =>
    members.map(({ label, create, skipAway }, i) => {
      // Outside a union there is no other member that could get the new files.
      const letters = `${i > 0 ? "a" : ""}${create && members.length > 1 ? "c" : ""}${skipAway ? "s" : ""}`;
      const flags = letters && ` -${letters}`;
      return `mount${flags} ${escapeText(quoteWord(label))} ${escapeText(quoteWord(path))}\n`;
    })
  );
  return lines.join("");
}
