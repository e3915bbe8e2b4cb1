/** Browsers also name those that they descend from, so the first match counts. */
const BROWSERS = { Edge: /Edg/, Firefox: /Firefox|FxiOS/, Chrome: /Chrome|CriOS/, Safari: /Safari/ };
const SYSTEMS = ["Android", "iPhone", "iPad", "Windows", "Mac", "Linux"];

/** A label such as "Firefox on Android", by which people tell their devices apart. */
export function browserName(userAgent: string): string {
  const browser = Object.entries(BROWSERS).find(([, mark]) => mark.test(userAgent))?.[0] ?? "Browser";
  const system = SYSTEMS.find((name) => userAgent.includes(name));
  return system ? `${browser} on ${system}` : browser;
}
