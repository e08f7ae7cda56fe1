package io.rutile.pd.meta;

import io.rutile.meta.MetaKv;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Migrates metadata keys whose IDs have non-ASCII digits. An earlier release formatted IDs with the
 * digits of the process's locale, such as Persian or Bengali, and could not find those keys under
 * another locale. Each new leader renames them. Stateless.
 */
public final class KeyDigits {
  private static final Logger LOG = LoggerFactory.getLogger(KeyDigits.class);

  private KeyDigits() {}

  /** Renames the keys. If a key exists under two names, the more recently modified value wins. */
  public static void migrate(MetaKv meta, MetaPaths paths) {
    int moved = 0;
    for (String prefix : paths.numberedPrefixes()) {
      Map<String, KeyValue> newest = new TreeMap<>();
      Map<String, String> renames = new TreeMap<>();
      for (KeyValue pair : meta.scanPrefix(prefix)) {
        String name = pair.getKey().toStringUtf8();
        String asciiName = prefix + toAscii(name.substring(prefix.length()));
        newest.merge(asciiName, pair, (a, b) -> a.getModRevision() > b.getModRevision() ? a : b);
        if (!asciiName.equals(name)) {
          renames.put(name, asciiName);
        }
      }
      renames.forEach((name, asciiName) -> {
        KeyValue value = newest.get(asciiName);
        if (value != null) {
          move(meta, name, asciiName, value);
        }
      });
      moved += renames.size();
    }
    if (moved > 0) {
      LOG.atInfo()
          .addKeyValue("count", moved)
          .log(
              "renamed PD metadata keys whose IDs an earlier release wrote in the locale's non-ASCII digits");
    }
  }

  private static void move(MetaKv meta, String name, String asciiName, KeyValue newest) {
    meta.commit(
        TxnRequest.newBuilder()
            .addSuccess(MetaKv.putOp(asciiName, newest.getValue().toByteArray()))
            .addSuccess(MetaKv.deleteOp(name))
            .build());
  }

  /** Converts only the ID, because the rest may be a user-supplied name. */
  private static String toAscii(String path) {
    int slash = path.indexOf('/');
    String id = slash < 0 ? path : path.substring(0, slash);
    StringBuilder ascii = new StringBuilder();
    id.codePoints()
        .forEach(c -> {
          int digit = Character.digit(c, 10);
          ascii.appendCodePoint(digit < 0 ? c : '0' + digit);
        });
    return ascii + (slash < 0 ? "" : path.substring(slash));
  }
}
