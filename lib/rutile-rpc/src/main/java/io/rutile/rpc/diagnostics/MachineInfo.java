package io.rutile.rpc.diagnostics;

import io.rutile.proto.diagnosticspb.ServerInfoItem;
import io.rutile.proto.diagnosticspb.ServerInfoPair;
import io.rutile.proto.diagnosticspb.ServerInfoResponse;
import io.rutile.proto.diagnosticspb.ServerInfoType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Collects hardware, system and load information from the JVM and Linux's {@code /proc}. If there
 * is no {@code /proc}, the items that come from it are omitted.
 */
final class MachineInfo {
  /** The directories under {@code /proc/sys} whose settings are reported. */
  private static final List<String> SYSCTL_DIRECTORIES = List.of("kernel", "vm", "net", "fs");

  private static final int MAX_SETTING_BYTES = 4096;

  private final Path proc;
  private final Path dataDir;

  /**
   * @param proc where {@code /proc} is mounted
   * @param dataDir a directory on the disk to report
   */
  MachineInfo(Path proc, Path dataDir) {
    this.proc = proc;
    this.dataDir = dataDir;
  }

  ServerInfoResponse of(ServerInfoType type) {
    ServerInfoResponse.Builder response = ServerInfoResponse.newBuilder();
    switch (type) {
      case HardwareInfo -> addHardwareInfo(response);
      case SystemInfo -> addSystemInfo(response);
      case LoadInfo -> addLoadInfo(response);
      case All -> {
        addHardwareInfo(response);
        addSystemInfo(response);
        addLoadInfo(response);
      }
      case UNRECOGNIZED -> {}
    }
    return response.build();
  }

  private static void add(
      ServerInfoResponse.Builder response, String type, String name, Map<String, ?> values) {
    if (values.isEmpty()) {
      return;
    }
    ServerInfoItem.Builder item = ServerInfoItem.newBuilder().setTp(type).setName(name);
    values.forEach((key, value) ->
        item.addPairs(
            ServerInfoPair.newBuilder().setKey(key).setValue(String.valueOf(value)).build()));
    response.addItems(item);
  }

  private void addHardwareInfo(ServerInfoResponse.Builder response) {
    Map<String, Object> cpu = new LinkedHashMap<>();
    cpu.put("cpu-arch", System.getProperty("os.arch"));
    cpu.put("cpu-logical-cores", Runtime.getRuntime().availableProcessors());
    add(response, "cpu", "cpu", cpu);
    Map<String, Long> memory = memory();
    if (memory.containsKey("MemTotal")) {
      add(response, "memory", "memory", Map.of("capacity", memory.get("MemTotal")));
    }
    try {
      FileStore disk = Files.getFileStore(dataDir);
      long total = disk.getTotalSpace();
      long free = disk.getUsableSpace();
      Map<String, Object> values = new LinkedHashMap<>();
      values.put("fstype", disk.type());
      values.put("path", dataDir.toAbsolutePath());
      values.put("total", total);
      values.put("free", free);
      values.put("used", total - free);
      values.put("free-percent", formatRatio(free, total));
      values.put("used-percent", formatRatio(total - free, total));
      add(response, "disk", disk.name(), values);
    } catch (IOException e) {
      add(response, "disk", "disk", Map.of("path", dataDir, "error", e.toString()));
    }
  }

  private static String formatRatio(long part, long whole) {
    return String.format(Locale.ROOT, "%.2f", whole == 0 ? 0.0 : (double) part / whole);
  }

  private void addSystemInfo(ServerInfoResponse.Builder response) {
    Map<String, String> settings = new TreeMap<>();
    Path root = proc.resolve("sys");
    for (String directory : SYSCTL_DIRECTORIES) {
      if (!Files.isDirectory(root.resolve(directory))) {
        continue;
      }
      try (Stream<Path> files = Files.walk(root.resolve(directory))) {
        files
            .filter(Files::isRegularFile)
            .filter(Files::isReadable)
            .forEach(file ->
                readSetting(settings, root.relativize(file).toString().replace('/', '.'), file));
      } catch (IOException | java.io.UncheckedIOException e) {
        settings.put(directory, e.toString());
      }
    }
    add(response, "system", "sysctl", settings);
  }

  /**
   * Reads one sysctl setting. Some are unreadable despite their mode, and are reported as empty.
   */
  private static void readSetting(Map<String, String> settings, String name, Path file) {
    try {
      byte[] value = Files.readAllBytes(file);
      if (value.length <= MAX_SETTING_BYTES) {
        settings.put(name, new String(value, StandardCharsets.UTF_8).strip());
      }
    } catch (IOException e) {
      settings.put(name, "");
    }
  }

  private void addLoadInfo(ServerInfoResponse.Builder response) {
    String[] averages = readProcFile("loadavg").split(" ");
    if (averages.length >= 3) {
      Map<String, Object> cpu = new LinkedHashMap<>();
      cpu.put("load1", averages[0]);
      cpu.put("load5", averages[1]);
      cpu.put("load15", averages[2]);
      add(response, "cpu", "cpu", cpu);
    }
    Map<String, Long> memory = memory();
    if (memory.containsKey("MemTotal")) {
      add(response, "memory", "virtual", usage(memory, "MemTotal", "MemFree"));
      add(response, "memory", "swap", usage(memory, "SwapTotal", "SwapFree"));
    }
  }

  private static Map<String, Object> usage(Map<String, Long> memory, String total, String free) {
    long totalBytes = memory.getOrDefault(total, 0L);
    long freeBytes = memory.getOrDefault(free, 0L);
    Map<String, Object> values = new LinkedHashMap<>();
    values.put("total", totalBytes);
    values.put("used", totalBytes - freeBytes);
    values.put("free", freeBytes);
    values.put("used-percent", formatRatio(totalBytes - freeBytes, totalBytes));
    values.put("free-percent", formatRatio(freeBytes, totalBytes));
    return values;
  }

  /** The fields of {@code /proc/meminfo}, in bytes. */
  private Map<String, Long> memory() {
    Map<String, Long> values = new TreeMap<>();
    for (String line : readProcFile("meminfo").split("\n")) {
      String[] words = line.split("\\s+");
      if (words.length >= 3 && words[2].equals("kB")) {
        values.put(words[0].replace(":", ""), Long.parseLong(words[1]) * 1024);
      }
    }
    return values;
  }

  private String readProcFile(String file) {
    try {
      return Files.readString(proc.resolve(file));
    } catch (IOException e) {
      return "";
    }
  }
}
