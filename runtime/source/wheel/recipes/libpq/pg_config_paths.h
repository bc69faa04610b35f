// Folders in which PostgreSQL's client looks for files of configuration. A task has none.
#define SYSCONFDIR "/etc"
#define LOCALEDIR "/locale"
#define PKGLIBDIR "/lib"
