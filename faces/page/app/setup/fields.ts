/** The controls of the forms. Each has the name of its value in the request. */
import { type Child, div, h, span } from "../base/dom.ts";
import { button } from "../parts/controls.ts";
import { pickFolder } from "./pick_folder.ts";

type Attributes = Parameters<typeof h>[1];

const PLAIN_TEXT = { autocapitalize: "off", autocomplete: "off", autocorrect: "off", spellcheck: "false" };
let lastId = 0;

export function labelled(
  label: string,
  control: HTMLElement,
  hint?: string,
  ...beside: Child[]
): HTMLElement {
  control.id = `setup-${++lastId}`;
  if (hint) control.setAttribute("aria-describedby", `${control.id}-hint`);
  return div(
    "setup-field",
    h("label", { for: control.id }, label),
    div("", control, beside),
    hint && h("p", { class: "muted", id: `${control.id}-hint` }, hint),
  );
}

export function text(name: string, label: string, attributes: Attributes = {}, hint?: string): HTMLElement {
  return labelled(label, h("input", { name, ...PLAIN_TEXT, ...attributes }), hint);
}

export function textArea(name: string, label: string, attributes: Attributes, hint: string): HTMLElement {
  return labelled(label, h("textarea", { name, rows: 3, ...PLAIN_TEXT, ...attributes }), hint);
}

export function folder(
  name: string,
  label: string,
  options: { placeholder: string; hint: string; value?: string; mayBeNew?: boolean },
): HTMLElement {
  const { placeholder, hint, value, mayBeNew = false } = options;
  const input = h("input", { name, required: true, placeholder, value, ...PLAIN_TEXT });
  const browse = button("Browse", async () => {
    input.value = await pickFolder(input.value, mayBeNew) ?? input.value;
    input.dispatchEvent(new Event("input", { bubbles: true }));
  }, "needs-right");
  browse.ariaLabel = `Browse: ${label}`;
  return labelled(label, input, hint, browse);
}

/** With a `value`, the boxes of one name make a list. */
export function checkbox(name: string, label: string, hint?: string, value?: string): HTMLElement {
  return h(
    "label",
    { class: "choice" },
    h("input", { type: "checkbox", name, value }),
    span("", label, hint && [" ", span("muted", hint)]),
  );
}

/** Radio buttons, each with the fields that count only while it is chosen. */
export function oneOf(legend: string, choices: Record<string, Child>): Child {
  const name = `setup-${++lastId}`;
  const groups = Object.values(choices).map((fields) => h("fieldset", { class: "stack" }, fields));
  const choose = (chosen: number) => groups.forEach((group, i) => group.disabled = i !== chosen);
  choose(0);
  const radios = Object.keys(choices).map((label, i) =>
    h(
      "label",
      { class: "choice" },
      h("input", { type: "radio", name, checked: i === 0, onchange: () => choose(i) }),
      label,
    )
  );
  return [h("fieldset", { class: "row" }, h("legend", {}, legend), radios), groups];
}

export function moreOptions(...fields: Child[]): HTMLElement {
  return h("details", {}, h("summary", {}, "More options"), div("stack", fields));
}

/** Empty fields are left out. A list without a ticked box is sent empty, since no list would mean everybody. */
export function valuesOf(form: HTMLFormElement): Record<string, unknown> {
  const values: Record<string, unknown> = {};
  const lists: Record<string, string[]> = {};
  for (const control of form.querySelectorAll<HTMLInputElement>("[name]:enabled:not([type=radio])")) {
    const { name, type, value, checked } = control;
    if (type === "checkbox" && control.hasAttribute("value")) {
      lists[name] ??= [];
      if (checked) lists[name].push(value);
    } else if (type === "checkbox") values[name] = checked || undefined;
    else if (value.trim() !== "") values[name] = cleaned(name, value);
  }
  return { ...values, ...lists };
}

function cleaned(name: string, value: string): string | string[] {
  if (name === "exclude") return value.split("\n").filter((line) => line.trim() !== "");
  // People paste the whole command, and chat programs wrap it.
  if (name === "invitation") return value.replace(/^\s*lux9\s+join\s/, "").replace(/\s/g, "");
  // A folder's name may end in a blank.
  return /^[~/]/.test(value) ? value : value.trim();
}
