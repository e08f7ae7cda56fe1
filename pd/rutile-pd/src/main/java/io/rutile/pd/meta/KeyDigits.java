package io.rutile.pd.meta;

import io.rutile.meta.MetaKv;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ids in PD's keys have ASCII digits. A release before this one took those of the language that the
 * process was started in, such as Persian or Bengali, and so did not find what it had written under
 * another language. Whoever begins to lead moves such keys to their right names. Stateless.
 */
public final class KeyDigits {
  private static final Logger LOG = LoggerFactory.getLogger(KeyDigits.class);

  private KeyDigits() {}

  /** Where a value has two names, the one changed last stays. */
  public static void putRight(MetaKv meta, MetaPaths paths) {
    int moved = 0;
    for (String prefix : paths.numberedPrefixes()) {
      Map<String, KeyValue> newest = new TreeMap<>();
      Map<String, String> wrong = new TreeMap<>();
      for (KeyValue pair : meta.prefix(prefix)) {
        String name = pair.getKey().toStringUtf8();
        String right = prefix + inAscii(name.substring(prefix.length()));
        newest.merge(right, pair, (a, b) -> a.getModRevision() > b.getModRevision() ? a : b);
        if (!right.equals(name)) {
          wrong.put(name, right);
        }
      }
      wrong.forEach((name, right) -> {
        KeyValue value = newest.get(right);
        if (value != null) {
          move(meta, name, right, value);
        }
      });
      moved += wrong.size();
    }
    if (moved > 0) {
      LOG.atInfo()
          .addKeyValue("count", moved)
          .log(
              "renamed PD metadata keys whose IDs an earlier release wrote in the locale's non-ASCII digits");
    }
  }

  private static void move(MetaKv meta, String name, String right, KeyValue newest) {
    meta.commit(
        TxnRequest.newBuilder()
            .addSuccess(MetaKv.putOp(right, newest.getValue().toByteArray()))
            .addSuccess(MetaKv.deleteOp(name))
            .build());
  }

  /** Changes the id only; what follows it may be a name that somebody gave. */
  private static String inAscii(String path) {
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
