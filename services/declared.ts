import type { ConfigKeys } from "../node/config/mod.ts";
import type { Declared } from "../node/service/declaration.ts";
import { declaredBy } from "../node/service/declared.ts";
import * as list from "./list.ts";

export const SERVICES: readonly (typeof list)[keyof typeof list][] = Object.values(list);

export const DECLARED: Declared = declaredBy(SERVICES);

/** The schema of `lux9.yaml`, for `parseConfig`. */
export const SERVICE_KEYS: ConfigKeys = DECLARED.keys;
