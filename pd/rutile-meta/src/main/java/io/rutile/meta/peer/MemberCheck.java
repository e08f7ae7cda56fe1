package io.rutile.meta.peer;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.rutile.proto.pdmetapb.PeerFrame;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a call from another member was meant for this one, since an IP address can pass to
 * another member or cluster. Clusters founded with the same settings share their group and member
 * IDs, so the cluster ID must match too, once both sides know it.
 *
 * <p>As an interceptor, it checks calls that carry {@link #HEADER}. Thread-safe.
 */
public final class MemberCheck implements ServerInterceptor {
  /**
   * Names the intended receiver of a gRPC or HTTP request: {@code group/cluster/member}, in hex.
   */
  public static final String HEADER = "rutile-pd-member";

  static final Metadata.Key<String> KEY = Metadata.Key.of(HEADER, Metadata.ASCII_STRING_MARSHALLER);

  private static final Pattern IDS =
      Pattern.compile("([0-9a-f]{1,16})/([0-9a-f]{1,16})/([0-9a-f]{1,16})");
  private static final String OTHER_CLUSTER = "cluster ID mismatch: ";
  private static final String OTHER_MEMBER = "member ID mismatch: ";

  private final long groupId;
  private final long memberId;
  private volatile LongSupplier storedClusterId = () -> 0;
  private volatile long clusterId;

  public MemberCheck(long groupId, long memberId) {
    this.groupId = groupId;
    this.memberId = memberId;
  }

  /** Sets the source of the cluster ID, which returns 0 while it is unknown. */
  public void attach(LongSupplier source) {
    storedClusterId = source;
  }

  long groupId() {
    return groupId;
  }

  long memberId() {
    return memberId;
  }

  long clusterId() {
    if (clusterId == 0) {
      long stored = storedClusterId.getAsLong();
      if (stored != 0) {
        clusterId = stored;
      }
    }
    return clusterId;
  }

  PeerFrame.Builder newFrame() {
    return PeerFrame.newBuilder().setGroupId(groupId).setClusterId(clusterId());
  }

  /** The value of {@link #HEADER} in a request to that member. */
  public String header(long to) {
    return Long.toHexString(groupId)
        + "/"
        + Long.toHexString(clusterId())
        + "/"
        + Long.toHexString(to);
  }

  /** Why a request with that value of {@link #HEADER} is not for this member; null if it is. */
  public @Nullable String mismatch(@Nullable String header) {
    if (header == null) {
      return null;
    }
    Matcher ids = IDS.matcher(header);
    return ids.matches()
        ? mismatch(id(ids, 1), id(ids, 2), id(ids, 3))
        : "malformed " + HEADER + " header";
  }

  private static long id(Matcher ids, int number) {
    return Long.parseUnsignedLong(ids.group(number), 16);
  }

  @Nullable String mismatch(long group, long cluster, long to) {
    long own = clusterId();
    if (cluster != 0 && own != 0 && cluster != own) {
      return OTHER_CLUSTER + reached("cluster", own, cluster);
    }
    if (group != groupId) {
      return OTHER_CLUSTER + reached("group", groupId, group);
    }
    return to == memberId ? null : OTHER_MEMBER + reached("member", memberId, to);
  }

  private static String reached(String what, long actual, long expected) {
    return "reached PD "
        + what
        + " "
        + Long.toUnsignedString(actual)
        + " instead of "
        + Long.toUnsignedString(expected);
  }

  static boolean isMismatch(Status status) {
    String text = status.getDescription();
    return text != null && (text.startsWith(OTHER_CLUSTER) || text.startsWith(OTHER_MEMBER));
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String mismatch = mismatch(headers.get(KEY));
    if (mismatch == null) {
      return next.startCall(call, headers);
    }
    // A forwarded call passes this on to its client, which should retry.
    call.close(Status.UNAVAILABLE.withDescription(mismatch), new Metadata());
    return new ServerCall.Listener<>() {};
  }
}
