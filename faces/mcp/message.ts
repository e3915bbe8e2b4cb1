/** Reads one message for either transport. The SDK's own readers would replace bytes that are not UTF-8, also in a file's contents. */
import {
  isJSONRPCNotification,
  isJSONRPCRequest,
  type JSONRPCNotification,
  type JSONRPCRequest,
  ProtocolErrorCode,
} from "@modelcontextprotocol/server";

export const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;

export interface Failure {
  readonly jsonrpc: "2.0";
  readonly id: string | number | null;
  readonly error: { readonly code: number; readonly message: string };
}

/** The message, or the error reply if it is invalid. */
export function parseMessage(bytes: Uint8Array): JSONRPCRequest | JSONRPCNotification | Failure {
  try {
    const value = JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes));
    if (isJSONRPCRequest(value) || isJSONRPCNotification(value)) return value;
    return failure(value?.id, "The message is not one request or notification of JSON-RPC 2.0");
  } catch {
    return failure(null, "The message is not JSON in UTF-8", ProtocolErrorCode.ParseError);
  }
}

export function failure(id: unknown, message: string, code = ProtocolErrorCode.InvalidRequest): Failure {
  const isId = typeof id === "string" || typeof id === "number";
  return { jsonrpc: "2.0", id: isId ? id : null, error: { code, message } };
}
