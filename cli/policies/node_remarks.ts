import type { Tree } from "../../9p/mod.ts";
import type { LoggedError } from "../../faces/client/control/mod.ts";
import { loadControl } from "../base/load_control.ts";
import { warn } from "../base/output.ts";

const CHECKED = /^\/(policies|agreed\/policies|quota|proc)(\/|$)/;

/**
 * 9P carries an errno only. For a target whose text the node checks, this prints the reasons and warnings that the node
 * logs from now until it is disposed.
 */
export async function nodeRemarks(tree: Tree, target: string): Promise<AsyncDisposable | undefined> {
  if (!CHECKED.test(target)) return undefined;
  const { readErrors } = await loadControl();
  const logged = () => readErrors(tree).catch(() => []);
  const before = new Set((await logged()).map((error) => JSON.stringify(error)));
  const isRemark = ({ path = "", request }: LoggedError) =>
    CHECKED.test(path) && /^(policy|Tclunk|Twrite|Tfsync|Trename)/.test(request);
  return {
    async [Symbol.asyncDispose]() {
      const remarks = (await logged()).filter((error) =>
        isRemark(error) && !before.has(JSON.stringify(error))
      );
      new Set(remarks.map(({ code, reason }) => code === "warning" ? `warning: ${reason}` : reason)).forEach((
        text,
      ) => warn(text));
    },
  };
}
