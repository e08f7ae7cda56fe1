package io.rutile.meta;

import io.rutile.proto.pdmetapb.MemberRecord;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Derives member and cluster IDs. */
public final class MemberIds {
  /**
   * The default {@code initial-cluster-token}. It is left out of the hash, so that initial members
   * may run releases that ignore the token.
   */
  public static final String DEFAULT_TOKEN = "pd-cluster";

  private MemberIds() {}

  /** Returns an initial member's ID: a hash of its peer URLs, which every member can compute. */
  public static long forInitialMember(List<String> peerUrls) {
    return hash(String.join(",", peerUrls.stream().sorted().toList()));
  }

  /** Returns a later member's ID. The hash includes the time, since URLs can be reused. */
  public static long forJoiningMember(List<String> peerUrls, long nowMillis) {
    return hash(String.join(",", peerUrls.stream().sorted().toList()) + "@" + nowMillis);
  }

  /** Returns a hash of the initial members, used to reject messages from another cluster. */
  public static long groupId(List<MemberRecord> initialMembers, String token) {
    List<String> ids = new ArrayList<>();
    initialMembers.forEach(member -> ids.add(Long.toUnsignedString(member.getId())));
    ids.sort(null);
    if (!token.equals(DEFAULT_TOKEN)) {
      ids.add(token);
    }
    return hash(String.join(",", ids));
  }

  private static long hash(String text) {
    try {
      byte[] digest =
          MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
      long id = ByteBuffer.wrap(digest).getLong();
      return id == 0 ? 1 : id;
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Parses {@code name=url} entries. A repeated name gets several URLs.
   *
   * @throws MetaStoreException if an entry lacks a name or a URL
   */
  public static List<MemberRecord> parse(List<String> initialCluster) {
    Map<String, List<String>> urlsByName = new LinkedHashMap<>();
    for (String entry : initialCluster) {
      int separator = entry.indexOf('=');
      if (separator <= 0 || separator == entry.length() - 1) {
        throw new MetaStoreException(
            MetaStoreException.Kind.INVALID,
            "initial-cluster: \"" + entry + "\" must be name=http://host:port");
      }
      urlsByName
          .computeIfAbsent(entry.substring(0, separator), name -> new ArrayList<>())
          .add(entry.substring(separator + 1));
    }
    List<MemberRecord> members = new ArrayList<>();
    urlsByName.forEach((name, urls) ->
        members.add(
            MemberRecord.newBuilder()
                .setId(forInitialMember(urls))
                .setName(name)
                .addAllPeerUrls(urls)
                .build()));
    return members;
  }
}
