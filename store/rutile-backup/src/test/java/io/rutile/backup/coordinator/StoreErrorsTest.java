package io.rutile.backup.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.txn.error.TxnError;
import org.junit.jupiter.api.Test;

class StoreErrorsTest {
  @Test
  void backupBelowTheSafePointIsNotRetried() {
    assertThat(new TxnError.BelowSafePoint(1, 2).exception().getMessage())
        .matches(StoreErrors::isPermanent);
  }
}
