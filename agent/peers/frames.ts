/** The format of a frame channel (frameChannel.ts) in both directions: one line of JSON per frame. */
import type { Duplex } from "node:stream";
import { StringDecoder } from "node:string_decoder";
import { tryParseJson } from "../../utils/tryParseJson";
import { isJsonObject } from "../../utils/isJsonObject";
import { createLineSplitter } from "../supervisor/protocol";

/**
 * A heartbeat can list every server UUID that the cluster ever had, at 39 bytes each. This limit allows
 * 400,000.
 */
export const MAX_PEER_MESSAGE_BYTES = 16 << 20;

export interface PeerFrame {
  /** The port on which the sender's mysqld accepts other members. */
  readonly port?: string;
  readonly messages: readonly unknown[];
  /** In a response, the reason why a message was rejected. */
  readonly refused?: string;
}

/** `bodies` are the messages, already serialised as JSON. */
export function serialisePeerFrame(
  bodies: readonly string[],
  port: number | undefined,
  refused?: string,
): string {
  const rest = JSON.stringify({ port: port?.toString(), refused }).slice(1);
  return `{"messages":[${bodies.join()}]${rest === "}" ? "" : ","}${rest}\n`;
}

/** Returns undefined if the line is not a valid frame. */
export function parsePeerFrame(line: string): PeerFrame | undefined {
  const value = tryParseJson(line);
  if (!isJsonObject(value) || !Array.isArray(value["messages"])) return undefined;
  const readString = (key: string): string | undefined =>
    typeof value[key] === "string" ? value[key] : undefined;
  return { messages: value["messages"], port: readString("port"), refused: readString("refused") };
}

/** An invalid or oversized frame closes the connection. */
export function readPeerFrames(socket: Duplex, onFrame: (frame: PeerFrame) => void): void {
  const decoder = new StringDecoder("utf8");
  const split = createLineSplitter(MAX_PEER_MESSAGE_BYTES);
  const parseChunk = (chunk: Buffer): (PeerFrame | undefined)[] => {
    try {
      return split(decoder.write(chunk)).map(parsePeerFrame);
    } catch {
      return [undefined];
    }
  };
  socket.on("data", (chunk: Buffer) => {
    for (const frame of parseChunk(chunk))
      if (frame === undefined) socket.destroy(new Error("the peer sent an invalid or oversized frame"));
      else if (!socket.destroyed) onFrame(frame);
  });
}
