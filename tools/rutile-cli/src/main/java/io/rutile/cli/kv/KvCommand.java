package io.rutile.cli.kv;

import picocli.CommandLine.Command;

/** {@code rutile kv}: groups the subcommands that read and write keys. */
@Command(
    name = "kv",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    description = "Reads, writes, watches, exports and imports keys.",
    subcommands = {
      PutCommand.class,
      GetCommand.class,
      DeleteCommand.class,
      ScanCommand.class,
      WatchCommand.class,
      ExportCommand.class,
      ImportCommand.class
    },
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {
      "0:Success",
      "1:Failure",
      "2:Invalid arguments",
      KvSubcommand.NOT_FOUND + ":The key does not exist",
      KvSubcommand.UNDETERMINED + ":The write may or may not have taken effect"
    })
public final class KvCommand {
  final Streams streams;

  public KvCommand() {
    this(Streams.standard());
  }

  KvCommand(Streams streams) {
    this.streams = streams;
  }
}
