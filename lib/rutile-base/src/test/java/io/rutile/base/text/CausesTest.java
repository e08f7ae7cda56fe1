package io.rutile.base.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class CausesTest {
  @Test
  void aFileIsNamedOnceWithItsCause() {
    IOException denied = new AccessDeniedException("/data/db");
    assertThat(Causes.describe(new UncheckedIOException("cannot write", denied)))
        .isEqualTo("/data/db: permission denied");
    assertThat(Causes.describe(denied, Path.of("/data/db"))).isEqualTo("permission denied");
    assertThat(Causes.describe(new FileSystemException("/a", null, "Read-only file system")))
        .isEqualTo("/a: read-only file system");
  }

  @Test
  void theHttpClientsExceptionsGetAMessage() {
    assertThat(Causes.describe(new ConnectException().initCause(new ClosedChannelException())))
        .isEqualTo("connection refused");
    assertThat(Causes.describe(new ConnectException().initCause(new UnresolvedAddressException())))
        .isEqualTo("unknown host");
    assertThat(Causes.describe(new ConnectException("Network is unreachable")))
        .isEqualTo("Network is unreachable");
  }
}
