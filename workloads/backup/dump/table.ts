export { ENUM_MEMBER_PATTERN, mayHaveLostCharacters } from "../../../lib/sqlDump/table";
