package io.rutile.backup.kms;

import static io.rutile.backup.kms.KmsAssertions.SECRET;
import static io.rutile.backup.kms.KmsAssertions.assertFails;

import io.rutile.backup.kms.MockService.Response;
import io.rutile.engine.crypt.Kms;
import io.rutile.engine.crypt.KmsException.Kind;
import io.rutile.engine.crypt.MasterKeySettings;
import io.rutile.engine.crypt.WrappedKey;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The failures that moto does not produce. */
@Tag("night")
class AwsKmsTest {
  @ParameterizedTest
  @CsvSource({
    "400, IncorrectKeyException, REFUSED",
    "400, DisabledException, REFUSED",
    "400, ThrottlingException, UNAVAILABLE",
    "500, KeyUnavailableException, UNAVAILABLE"
  })
  void errorsAreNamedWithoutTheCredentials(int status, String code, Kind kind) throws IOException {
    try (MockService service =
        new MockService(request -> {
          String echo = request.headers().getFirst("Authorization");
          return new Response(status, Map.of("__type", code, "message", echo));
        })) {
      Kms kms = new CloudKms(settings(service.url()));

      assertFails(kind, () -> kms.unwrap(new WrappedKey("AWS", new byte[8], "")))
          .hasMessageContainingAll("AWS KMS", "alias/test", code, "Credential=xxxxxx");
    }
  }

  @Test
  void aSilentServiceIsUnavailableAtTheDeadline() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 8, InetAddress.getByName("127.0.0.1"))) {
      MasterKeySettings settings = settings("http://127.0.0.1:" + silent.getLocalPort());
      Kms kms = new CloudKms(settings, new AwsKms(settings), Duration.ofSeconds(1));

      assertFails(Kind.UNAVAILABLE, kms::generate).hasMessageContaining("no answer in 1 s");
    }
  }

  private static MasterKeySettings settings(String endpoint) {
    return new MasterKeySettings(
        MasterKeySettings.KMS,
        "",
        "aws",
        "alias/test",
        "us-east-1",
        endpoint,
        new MasterKeySettings.Aws(SECRET + "-id", SECRET + "-key"),
        MasterKeySettings.Gcp.NONE,
        MasterKeySettings.Azure.NONE);
  }
}
