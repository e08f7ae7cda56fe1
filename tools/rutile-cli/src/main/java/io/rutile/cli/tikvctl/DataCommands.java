package io.rutile.cli.tikvctl;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** Subcommands that inspect raw engine data. */
final class DataCommands {
  private DataCommands() {}

  /** The {@code size} subcommand. */
  @Command(
      name = "size",
      mixinStandardHelpOptions = true,
      description = "Prints region sizes by column family.")
  static final class Size implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-r", "--region"},
        paramLabel = "ID",
        description = "Region ID (default: all regions)")
    @Nullable Long region;

    @Option(
        names = {"-c", "--cf"},
        split = ",",
        defaultValue = "default,write,lock",
        paramLabel = "CF",
        description = "Column families (default: ${DEFAULT-VALUE})")
    List<String> cfNames;

    @Override
    public Integer call() {
      return ctl.withAnyStore(store -> {
        for (long id : region == null ? store.regions() : List.of(region)) {
          ctl.print("region id: " + id);
          for (String name : cfNames) {
            long bytes = store.size(id, EngineKeys.parseCf(name));
            ctl.print("cf " + name + " region size: " + bytes + " B");
          }
        }
      });
    }
  }

  /** The {@code print} subcommand. */
  @Command(
      name = "print",
      mixinStandardHelpOptions = true,
      description = "Prints the raw value of an engine key.")
  static final class Print implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-c", "--cf"},
        defaultValue = "default",
        paramLabel = "CF",
        description = "Column family (default: ${DEFAULT-VALUE})")
    String cfName;

    @Option(
        names = {"-k", "--key"},
        required = true,
        paramLabel = "KEY",
        description = "Escaped engine key, with its z prefix")
    String key;

    @Override
    public Integer call() {
      Cf cf = EngineKeys.parseCf(cfName);
      return ctl.withAnyStore(store -> {
        byte[] value = store.get(cf, KeyText.unescape(key));
        if (value == null) {
          throw new TikvCtlException("key not found in column family " + cfName);
        }
        ctl.print("value: " + KeyText.escape(value));
      });
    }
  }

  /** The {@code raw-scan} subcommand. */
  @Command(
      name = "raw-scan",
      mixinStandardHelpOptions = true,
      description = "Prints the raw engine keys and values in a range.")
  static final class RawScan implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-f", "--from"},
        defaultValue = "",
        paramLabel = "KEY",
        description = "Start key, inclusive: an escaped engine key, with its z prefix")
    String from;

    @Option(
        names = {"-t", "--to"},
        defaultValue = "",
        paramLabel = "KEY",
        description = "End key, exclusive: an escaped engine key, with its z prefix")
    String to;

    @Option(
        names = "--limit",
        defaultValue = "30",
        paramLabel = "N",
        description = "Maximum number of keys to print (default: ${DEFAULT-VALUE})")
    int limit;

    @Option(
        names = "--cf",
        defaultValue = "default",
        paramLabel = "CF",
        description = "Column family (default: ${DEFAULT-VALUE})")
    String cfName;

    @Override
    public Integer call() {
      Cf cf = EngineKeys.parseCf(cfName);
      byte[] lower = KeyText.unescape(from);
      byte[] upper = KeyText.unescape(to);
      return ctl.withLocalStore(store -> {
        int scanned = 0;
        try (EngineIterator it = store.engine().iterator(cf, lower, upper, ReadOptions.DEFAULT)) {
          for (it.seekToFirst(); it.valid() && scanned < limit; it.next()) {
            scanned++;
            ctl.print(
                "key: \""
                    + KeyText.escape(it.key())
                    + "\", value: \""
                    + KeyText.escape(it.value())
                    + "\"");
          }
        }
        ctl.print("Total scanned keys: " + scanned);
      });
    }
  }
}
