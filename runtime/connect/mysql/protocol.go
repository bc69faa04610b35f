package mysql

// protocolVersion is the first byte of a greeting.
const protocolVersion = 10

// Capabilities, which MySQL calls CLIENT_….
const (
	clientLongPassword               uint32 = 1 << 0
	clientFoundRows                  uint32 = 1 << 1
	clientLongFlag                   uint32 = 1 << 2
	clientConnectWithDB              uint32 = 1 << 3
	clientLocalFiles                 uint32 = 1 << 7
	clientIgnoreSpace                uint32 = 1 << 8
	clientProtocol41                 uint32 = 1 << 9
	clientInteractive                uint32 = 1 << 10
	clientSSL                        uint32 = 1 << 11
	clientTransactions               uint32 = 1 << 13
	clientSecureConnection           uint32 = 1 << 15
	clientMultiStatements            uint32 = 1 << 16
	clientMultiResults               uint32 = 1 << 17
	clientPSMultiResults             uint32 = 1 << 18
	clientPluginAuth                 uint32 = 1 << 19
	clientConnectAttrs               uint32 = 1 << 20
	clientPluginAuthLenencClientData uint32 = 1 << 21
)

// Commands, which MySQL calls COM_….
const (
	comQuit             byte = 0x01
	comInitDB           byte = 0x02
	comQuery            byte = 0x03
	comFieldList        byte = 0x04
	comShutdown         byte = 0x08
	comStatistics       byte = 0x09
	comProcessInfo      byte = 0x0a
	comProcessKill      byte = 0x0c
	comPing             byte = 0x0e
	comChangeUser       byte = 0x11
	comBinlogDump       byte = 0x12
	comStmtPrepare      byte = 0x16
	comStmtExecute      byte = 0x17
	comStmtSendLongData byte = 0x18
	comStmtClose        byte = 0x19
	comStmtReset        byte = 0x1a
	comSetOption        byte = 0x1b
	comStmtFetch        byte = 0x1c
	comResetConnection  byte = 0x1f
)

// Flags of a session, which MySQL calls SERVER_STATUS_….
const (
	statusAutocommit         uint16 = 1 << 1
	statusNoBackslashEscapes uint16 = 1 << 9
)
