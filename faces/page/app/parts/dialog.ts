import { type Child, div, fill, h } from "../base/dom.ts";
import { button, failure, field } from "./controls.ts";

/** Resolves when it has closed, with whether an action was done. A failed action shows its error and leaves it open. */
export function dialog(
  title: string,
  content: Child,
  actions: Record<string, () => unknown> = {},
): Promise<boolean> {
  const error = div("");
  const buttons = Object.entries(actions).map(([label, act], i) =>
    button(label, async () => {
      try {
        await act();
        element.close("done");
      } catch (thrown) {
        fill(error, failure(thrown));
      }
    }, i === 0 ? "primary" : undefined)
  );
  function onsubmit(event: Event): void {
    event.preventDefault();
    buttons[0]?.click();
  }
  const close = button(buttons.length > 0 ? "Cancel" : "Close", () => element.close());
  const element = h(
    "dialog",
    { "aria-label": title },
    h(
      "form",
      { class: "stack", onsubmit },
      h("h2", {}, title),
      content,
      error,
      div("row end", close, buttons.toReversed()),
    ),
  );
  document.body.appendChild(element).showModal();
  return new Promise((resolve) => {
    element.onclose = () => {
      element.remove();
      resolve(element.returnValue === "done");
    };
  });
}

/** As `dialog`, but the chosen action runs when the dialog has closed, so it may open the next one. */
export async function choose(
  title: string,
  content: Child,
  actions: Record<string, () => unknown>,
): Promise<void> {
  let chosen: (() => unknown) | undefined;
  const choices = Object.entries(actions).map(([label, act]) => [label, () => void (chosen = act)]);
  await dialog(title, content, Object.fromEntries(choices));
  await chosen?.();
}

export function askName(
  title: string,
  verb: string,
  value: string,
  act: (name: string) => unknown,
  hint?: string | HTMLElement,
  selectedLength = value.length,
): Promise<boolean> {
  const input = h("input", {
    value,
    autocapitalize: "off",
    spellcheck: "false",
    onfocus: (): void =>
      input.setSelectionRange(0, input.value === value ? selectedLength : input.value.length),
  });
  return dialog(title, [
    field("Name", input),
    typeof hint === "string" ? h("p", { class: "muted" }, hint) : hint,
  ], {
    [verb]() {
      if (input.value.trim() === "") throw new Error("Write a name");
      if (/^\.{1,2}$|\//.test(input.value)) {
        throw new Error("Write a name without a slash, other than . and ..");
      }
      return act(input.value);
    },
  });
}
