import { type Finding, readAdvice } from "../base/advice.ts";
import { post } from "../base/api.ts";
import { poll } from "../base/changes.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import type { View } from "../base/view.ts";
import { visible } from "../base/words.ts";
import { button, copyable, empty, heading } from "../parts/controls.ts";
import { formButton } from "../setup/links.ts";

const POLL_MS = 10_000;
/** The findings that another backup of a volume ends. */
const NEEDS_BACKUP = /^(?:only-copy|same-disk):(.+)$/;

export const view: View = async ({ signal }) => {
  const body = div("stack");
  let shown = "";

  async function refresh(): Promise<void> {
    const { findings, muted, unchecked } = await readAdvice(signal);
    if (shown === (shown = JSON.stringify([findings, muted, unchecked]))) return;
    fill(
      body,
      findings.map(card),
      findings.length === 0 && div("card", empty("done", muted.length > 0 ? "No new advice" : "No advice")),
      unchecked.map(({ check, reason }) => div("banner", visible(`Not checked: ${check}. ${reason}`))),
      muted.length > 0 && h(
        "section",
        { class: "card", "aria-label": "Muted" },
        h("h2", { class: "toolbar" }, "Muted"),
        h(
          "ul",
          { class: "list" },
          muted.map((one) => h("li", {}, div("grow lines", visible(one.summary)), muteButton(one, false))),
        ),
      ),
    );
  }

  function muteButton({ id }: Finding, muted: boolean): HTMLElement {
    const verb = muted ? "Mute" : "Unmute";
    const element = button(verb, () => post("advice/mute", { id, muted }).then(refresh));
    return Object.assign(element, { ariaLabel: `${verb} ${visible(id)}` });
  }

  function card(finding: Finding): Child {
    const { id, severity, summary, evidence, rule, remedy: { command, effect, on } } = finding;
    const volume = NEEDS_BACKUP.exec(id)?.[1];
    return h(
      "section",
      { class: "card padded stack" },
      div(
        "row",
        span(severity === "urgent" ? "tag removed" : "tag", severity),
        h("h2", { class: "grow" }, visible(summary)),
      ),
      evidence.length > 0 &&
        h("ul", { class: "evidence" }, evidence.map((line) => h("li", {}, visible(line)))),
      h("p", {}, on && h("strong", {}, `On ${visible(on)}: `), visible(effect)),
      copyable(command),
      volume &&
        div(
          "row",
          formButton("backup", volume),
          command.startsWith("lux9 share ") && formButton("share", volume),
        ),
      div("row spread", span("muted", visible(rule)), muteButton(finding, true)),
    );
  }

  await refresh();
  poll(signal, refresh, POLL_MS);
  return [heading("Advice", "Risks to your files, and what helps"), body];
};
