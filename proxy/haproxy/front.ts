/**
 * Controls HAProxy through its admin socket, and serves cluster metadata to MySQL Router if it is configured.
 */
import type { HaproxyGuide } from "../../api/wire/proxy";
import type { Front, Log } from "../front";
import { answerRouter } from "../router/server";
import { Door } from "./door";
import { letGo } from "./letGo";
import { keepWaitingRoom } from "./waitingRoom";

export function haproxyFront(config: HaproxyGuide, log: Log): Front {
  if (config.router) answerRouter(config.router);
  const door = new Door({ config, log });
  keepWaitingRoom(config.run, () => door.look());
  return {
    set: (wanted) => door.set(wanted),
    isUp: () => door.isUp(),
    letGo: () => letGo({ run: config.run, log }),
  };
}
