export { stripServerSpecificClauses } from "../../../lib/sqlDump/portable";
