import { type Child, div, h } from "../base/dom.ts";
import { field } from "./controls.ts";

export interface Parameter {
  readonly name: string;
  readonly type: string;
  readonly default?: string | number | boolean;
  readonly description?: string;
  readonly values?: (string | number | boolean)[];
  /** A string that is plain text, and not code. */
  readonly plain?: boolean;
}

/** Switches of the built-in translators that few users need. */
const RARE_SWITCHES = ["guard", "unguard", "tidy"];

/** Controls for a translator's parameters, made from its manifest. They change `values`, which omits defaults. */
export function parameterForm(
  parameters: readonly Parameter[],
  values: Record<string, string>,
  onInput: () => void,
): Child {
  function control(
    { name, type, description: title, values: allowed, plain, default: preset }: Parameter,
  ): HTMLElement {
    const usual = String(preset ?? "");
    const value = Object.hasOwn(values, name) ? values[name] : "";
    function oninput({ target }: { target: HTMLInputElement }): void {
      const given = type === "boolean" ? String(target.checked) : target.value;
      if (given === "" || given === usual) delete values[name];
      else values[name] = given;
      onInput();
    }
    if (type === "boolean") {
      return h(
        "label",
        { class: "switch", title },
        h("input", { type: "checkbox", title, checked: (value || usual) === "true", oninput }),
        name,
      );
    }
    if (allowed) {
      const options = [...new Set([usual, ...allowed.map(String)])];
      return field(
        name,
        h(
          "select",
          { title, oninput },
          options.map((one) => h("option", { value: one, selected: one === value }, one || "default")),
        ),
      );
    }
    const common = {
      title,
      oninput,
      class: "code",
      placeholder: usual,
      spellcheck: "false",
      autocapitalize: "off",
      autocorrect: "off",
    };
    if (type === "string" && !plain && name === parameters[0].name) {
      return field(name, Object.assign(h("textarea", common), { value }));
    }
    return field(
      name,
      h("input", {
        ...common,
        value,
        type: type === "string" ? "text" : "number",
        step: type === "number" && "any",
      }),
    );
  }
  const switches = parameters.filter(({ type, name }) =>
    type === "boolean" && (!RARE_SWITCHES.includes(name) || Object.hasOwn(values, name))
  );
  const main = parameters.filter((one, i) =>
    one.type !== "boolean" && (i === 0 || Object.hasOwn(values, one.name))
  );
  const rest = parameters.filter((one) => !switches.includes(one) && !main.includes(one));
  return [
    main.map(control),
    switches.length > 0 && div("switches", switches.map(control)),
    rest.length > 0 &&
    h("details", {}, h("summary", { class: "muted" }, "More options"), div("stack", rest.map(control))),
  ];
}
