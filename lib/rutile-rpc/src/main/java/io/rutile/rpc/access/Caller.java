package io.rutile.rpc.access;

import com.google.protobuf.Message;
import io.grpc.Context;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The sender of one call or stream. Its privileges track the server's current policy; while the
 * policy is unchanged, a lookup costs two volatile reads. Thread-safe.
 */
public final class Caller {
  static final Context.Key<Caller> CURRENT_STREAM = Context.key("caller");

  private record Resolved(AccessPolicy policy, String name, Privileges privileges) {}

  private final AccessControl control;
  private final List<String> chain;
  private final boolean viaGateway;
  private volatile Resolved resolved;

  Caller(AccessControl control, List<String> chain, boolean viaGateway) {
    this.control = control;
    this.chain = chain;
    this.viaGateway = viaGateway;
    this.resolved = resolve(control.policy());
  }

  /** The caller of the stream that this thread is starting; null on a server without TLS. */
  public static @Nullable Caller ofCurrentStream() {
    return CURRENT_STREAM.get();
  }

  private Resolved resolve(AccessPolicy policy) {
    String name = policy.principal(chain);
    return new Resolved(
        policy, name, isUntrustedGateway(name) ? Privileges.NONE : policy.privilegesOf(name));
  }

  /**
   * A gateway that is not trusted to act for its caller gets no privileges, so that the caller
   * cannot use the gateway's own rights.
   */
  private boolean isUntrustedGateway(String principal) {
    return viaGateway && !principal.equals(chain.getFirst());
  }

  private Resolved current() {
    Resolved cached = resolved;
    AccessPolicy policy = control.policy();
    if (cached.policy != policy) {
      cached = resolve(policy);
      resolved = cached;
    }
    return cached;
  }

  public Privileges privileges() {
    return current().privileges;
  }

  /**
   * Checks that the caller has a right.
   *
   * @param call the RPC or route, for the error message
   * @throws AccessDeniedException if the caller lacks the right
   */
  public void require(Right right, String call) {
    if (!privileges().has(right)) {
      throw deny("call " + call, right);
    }
  }

  /**
   * Returns the request, narrowed to this caller's keys if necessary.
   *
   * @throws AccessDeniedException if the request accesses keys that the caller has no access to
   */
  @SuppressWarnings("unchecked") // A filter preserves the request's type.
  public <Q extends Message> Q confine(Q request) {
    return privileges().has(Right.ADMIN) ? request : (Q) control.filter().confine(this, request);
  }

  /** Like {@link #deny(String)}, for an action that needs a right. */
  public AccessDeniedException deny(String action, Right needed) {
    if (isUntrustedGateway(current().name)) {
      return deny("act as a gateway: it needs the cluster role");
    }
    return deny(
        privileges().has(Right.CLIENT)
            ? action + ": it needs the " + needed.name().toLowerCase(Locale.ROOT) + " role"
            : action + ": no access rule names it");
  }

  /**
   * Logs a denial and returns the exception to throw.
   *
   * @param action the denied action, as a verb phrase that follows "may not" in the message
   */
  public AccessDeniedException deny(String action) {
    Resolved current = current();
    return current.policy == AccessPolicy.PENDING
        ? AccessDeniedException.retry("this server has not loaded the access policy from PD yet")
        : control.recordDenial(current.name, action);
  }
}
