import { fileUrl, get, post, read, TEXT_BYTES_MAX } from "../base/api.ts";
import { poll } from "../base/changes.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { link } from "../base/paths.ts";
import type { View } from "../base/view.ts";
import { plural, visible } from "../base/words.ts";
import { button, empty, heading, scroller } from "../parts/controls.ts";
import { dialog } from "../parts/dialog.ts";
import { icon } from "../parts/icon.ts";

interface Server {
  readonly name: string;
  readonly at: string | null;
  readonly source: string;
  readonly state: string;
  readonly pid: number | null;
  readonly restarts: number;
  readonly trouble?: string;
}

const STATES: Record<string, string> = { resting: "starts when used", waiting: "waits to restart" };

export const view: View = async ({ signal }) => {
  const body = div("");
  let shown = "";
  async function refresh(): Promise<void> {
    const { servers } = await get<{ servers: Server[] }>("servers", undefined, signal);
    // A dialog returns the focus to the button that opened it.
    if (document.querySelector("dialog") || shown === (shown = JSON.stringify(servers))) return;
    fill(
      body,
      servers.length > 0 ? div("members", servers.map((server) => card(server, refresh))) : div(
        "card",
        empty("servers", "There are no servers", [h("code", {}, "lux9 server add"), " runs one."]),
      ),
    );
  }
  await refresh();
  poll(signal, refresh);
  return [heading("Servers", "Programs that serve parts of the tree"), body];
};

function card(
  { name, at, source, state, pid, restarts, trouble }: Server,
  refresh: () => Promise<void>,
): Child {
  const order = (verb: string) => post(`servers/${encodeURIComponent(name)}/${verb.toLowerCase()}`, {});
  const action = (verb: string, act: () => Promise<unknown>) =>
    Object.assign(button(verb, () => act().finally(refresh)), { ariaLabel: `${verb} ${visible(name)}` });
  const confirmed = (verb: string, effect: string) =>
    action(
      verb,
      () => dialog(`${verb} ${visible(name)}?`, h("p", {}, effect), { [verb]: () => order(verb) }),
    );
  return h(
    "section",
    { class: "card padded stack", "aria-label": visible(name) },
    div(
      "row",
      span("avatar", icon("servers")),
      h("h2", { class: "grow" }, visible(name)),
      span(`tag ${state === "running" ? "added" : trouble ? "removed" : ""}`, STATES[state] ?? state),
    ),
    div(
      "",
      at && h("a", { href: link("files", at) }, visible(at)),
      div("muted code", visible(source)),
      div("muted", pid !== null && `Process ${pid} · `, plural(restarts, "restart")),
    ),
    trouble && h("p", { class: "trouble" }, visible(trouble)),
    div(
      "row end last",
      action("Log", () => showLog(name)),
      state === "running" || state === "starting"
        ? confirmed("Restart", "It loses the state in its memory.")
        : action("Start", () => order("start")),
      state !== "stopped" &&
        confirmed("Stop", "It stays stopped until you start it, or the node starts again."),
    ),
  );
}

async function showLog(name: string): Promise<void> {
  const { bytes } = await read(fileUrl(`/proc/${name}/log`), TEXT_BYTES_MAX);
  const log = scroller("Log", h("pre", { class: "log" }, new TextDecoder().decode(bytes) || "Nothing yet"));
  const closed = dialog(`Log of ${visible(name)}`, div("card", log));
  log.scrollTop = log.scrollHeight;
  await closed;
}
