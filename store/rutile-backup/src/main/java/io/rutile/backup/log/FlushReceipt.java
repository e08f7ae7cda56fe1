package io.rutile.backup.log;

import io.rutile.backup.storage.ObjectStorage;
import io.rutile.base.text.Texts;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * Proof that a metadata file was written, since nothing in BR's format would reveal a missing
 * metadata file. A receipt is an empty object whose name holds all its fields, so one listing reads
 * every receipt.
 *
 * @param metadata the path of the metadata file
 * @param checksum the CRC-32C of that file's content
 * @param pipelined whether the flush holds uncommitted values of a pipelined transaction, which
 *     releases up to 0.5.0 logged
 */
record FlushReceipt(String metadata, long checksum, boolean pipelined) {
  private static final String PIPELINED = ".pipelined";
  private static final Pattern PATTERN =
      Pattern.compile(LogLayout.RECEIPTS + "(.+)\\.([0-9A-F]{8})(\\" + PIPELINED + ")?");

  static long checksumOf(byte[] content) {
    CRC32C crc = new CRC32C();
    crc.update(content);
    return crc.getValue();
  }

  /** Returns all receipts of a log, by the path of their metadata file. */
  static SortedMap<String, FlushReceipt> list(ObjectStorage storage) {
    SortedMap<String, FlushReceipt> receipts = new TreeMap<>();
    for (String path : storage.list(LogLayout.RECEIPTS)) {
      Matcher name = PATTERN.matcher(path);
      if (name.matches()) {
        String metadata = LogLayout.METADATA + name.group(1);
        receipts.put(
            metadata,
            new FlushReceipt(metadata, Long.parseLong(name.group(2), 16), name.group(3) != null));
      }
    }
    return receipts;
  }

  String path() {
    return LogLayout.RECEIPTS
        + metadata.substring(LogLayout.METADATA.length())
        + Texts.format(".%08X", checksum)
        + (pipelined ? PIPELINED : "");
  }
}
