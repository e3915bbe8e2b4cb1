import type { Duplex, FileServer, Listener, Principal } from "../../9p/mod.ts";
import type { Namespace } from "../../namespace/mod.ts";
import type { AuditLog } from "../../node/audit/mod.ts";
import type { Config, Configuration } from "../../node/config/mod.ts";
import type { NodePolicies } from "../../node/policies/node_policies.ts";
import type { Users } from "../../node/users/mod.ts";
import type { Declared } from "../../node/service/declaration.ts";

export type Server = FileServer<object>;

/** The parts of a node that its servers need. `ServiceContext` describes them. */
export interface Hosting {
  readonly home: string;
  readonly config: Config;
  readonly configuration: Configuration;
  readonly services: { readonly started: Promise<void> };
  readonly declared: Declared;
  readonly users: Users;
  readonly owned: { readonly uid: Principal; readonly gid: Principal };
  readonly namespace: Namespace;
  readonly policies: NodePolicies;
  readonly audit: AuditLog;
  serve(duplex: Duplex, who: Listener): void;
}
