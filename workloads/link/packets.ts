export { buildServerGreeting } from "../../lib/mysqlProtocol/messages";
export { framePackets } from "../../lib/mysqlProtocol/packets";
