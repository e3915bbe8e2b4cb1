/**
 * The parts of the engine and the client that the two ends of the lease extension need. They are not in `../mod.ts`, whose
 * exports are public.
 *
 * @module
 */
export { attrOfGetattr } from "../client/attr.ts";
export { RemoteFile } from "../client/remote_file.ts";
export { abandon } from "../client/walk.ts";
export { looksStored } from "../looks_computed.ts";
export { closeOpened, type Opened, openNode, useOf } from "../server/dialects/opening.ts";
export { OPEN_FLAGS } from "../server/dialects/linux.ts";
export type { Fid } from "../server/fid.ts";
export { type LeaseServer, Session, type SessionRequest as Request } from "../server/session.ts";
export { getattrOf } from "../server/modes.ts";
export { pathOf } from "../server/request.ts";
export { NOFID, NOTAG } from "../wire/codec.ts";
export * from "../wire/leases.ts";
export type { Body } from "../wire/messages.ts";
