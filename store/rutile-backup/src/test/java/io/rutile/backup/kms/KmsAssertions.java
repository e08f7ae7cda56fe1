package io.rutile.backup.kms;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.engine.crypt.KmsException;
import org.assertj.core.api.AbstractThrowableAssert;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

final class KmsAssertions {
  /** Every credential in these tests contains this string. */
  static final String SECRET = "hush";

  private KmsAssertions() {}

  static AbstractThrowableAssert<?, ?> assertFails(KmsException.Kind kind, ThrowingCallable call) {
    return assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            KmsException.class, e -> assertThat(e.kind()).as(e.getMessage()).isEqualTo(kind))
        .hasMessageNotContaining(SECRET)
        .hasNoCause();
  }
}
