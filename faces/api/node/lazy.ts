/** These parts bring along the volume store or the mesh, so they are read at their first request. */
interface Parts {
  "ask": typeof import("../../ask/mod.ts");
  "client/conflicts": typeof import("../../client/conflicts/mod.ts");
  "client/history": typeof import("../../client/history/mod.ts");
  "client/invitation": typeof import("../../client/invitation/mod.ts");
  "client/modules": typeof import("../../client/modules/mod.ts");
  "client/restore": typeof import("../../client/restore/mod.ts");
  "run": typeof import("../../run/mod.ts");
}

export function load<Name extends keyof Parts>(name: Name): Promise<Parts[Name]> {
  return import(import.meta.resolve(`../../${name}/mod.ts`));
}
