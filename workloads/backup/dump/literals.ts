export { buildColumnLiteralExpression, type DumpedColumn } from "../../../lib/sqlDump/literals";
