import { post } from "../base/api.ts";
import { div, fill, h, span } from "../base/dom.ts";
import { button, copyable, failure, messageOf } from "../parts/controls.ts";
import { valuesOf } from "./fields.ts";
import { FORMS, type Known } from "./forms.ts";
import type { Kind } from "./links.ts";
import type { Job } from "./status.ts";

/** A form that starts its job, or shows its command. The style sheet hides what needs the right to set up. */
export function formCard(
  kind: Kind,
  known: Known,
  hasRight: () => boolean,
  onStarted: (job: Job) => void,
): HTMLFormElement {
  const { purpose, verb, fields } = FORMS[kind];
  const outcome = h("div", { class: "stack", "aria-live": "polite" });
  const form = h(
    "form",
    { class: "card padded stack", onsubmit, oninput: () => fill(outcome) },
    h("p", {}, purpose),
    fields(known),
    outcome,
    div(
      "row end",
      button("Show the command", () => send(showCommand), "needs-right"),
      h("button", { class: "primary" }, span("needs-right", verb), span("without-right", "Show the command")),
    ),
  );
  let isSending = false;

  function onsubmit(event: Event): void {
    event.preventDefault();
    send(hasRight() ? async (body) => onStarted(await post("setup/jobs", body)) : showCommand);
  }

  async function showCommand(body: object): Promise<void> {
    const { command } = await post<{ command: string }>("setup/command", body);
    fill(outcome, h("p", {}, "Run this on the node's machine:"), copyable(command));
  }

  async function send(act: (body: object) => Promise<void>): Promise<void> {
    if (isSending || !form.reportValidity()) return;
    isSending = true;
    fill(outcome);
    try {
      await act({ form: { kind, ...valuesOf(form) } });
    } catch (thrown) {
      fill(outcome, failure(withLabels(messageOf(thrown))));
    } finally {
      isSending = false;
    }
  }

  /** The node names a bad value by its place in the request. */
  function withLabels(message: string): string {
    return message.replace(/\bform\.(\w+)[.\d]*: /g, (_, name) => {
      const control = form.querySelector<HTMLInputElement>(`[name=${name}][id]:enabled`);
      return control ? `${control.labels![0].textContent}: ` : "";
    });
  }

  return form;
}
