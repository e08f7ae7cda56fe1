package io.rutile.client;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A commit or a raw write may or may not have taken effect: it was sent, and no response came
 * before the timeout or an interrupt, or a raw batch failed midway. A transaction is still all or
 * nothing.
 *
 * <p>Repeating the work blindly could apply it twice. For a commit, pass the {@link #token} to
 * {@link Rutile#outcome} to find out. {@link Rutile#run} tries that itself for up to its
 * {@linkplain TransactionOptions#withSettleTimeout settle timeout}, and throws this if that fails
 * or it is interrupted.
 */
public final class UndeterminedException extends RutileClientException {
  private final @Nullable String token;

  /** Creates an exception with the given message. */
  public UndeterminedException(String message) {
    this(message, null);
  }

  UndeterminedException(String message, @Nullable String token) {
    super(
        token == null
            ? message
            : message + "; to find out in Java, pass the exception's token() to Rutile.outcome");
    this.token = token;
  }

  /**
   * Returns the token that identifies the commit for {@link Rutile#outcome}. The token is always
   * present for a commit, and empty for a raw write.
   *
   * <p>It is URL-safe text that can be stored and used in another process. It contains one of the
   * transaction's keys and is not signed, so do not accept a token from an untrusted source.
   */
  public Optional<String> token() {
    return Optional.ofNullable(token);
  }
}
