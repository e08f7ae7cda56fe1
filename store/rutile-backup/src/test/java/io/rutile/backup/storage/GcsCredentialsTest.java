package io.rutile.backup.storage;

import static io.rutile.backup.storage.GoogleTokenService.TOKEN;
import static io.rutile.backup.storage.RemoteStorageContract.stackTrace;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.rutile.proto.backup.GCS;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that a request's credentials are exchanged for access tokens and never appear in an error.
 */
class GcsCredentialsTest {
  @AutoClose private GoogleTokenService service;
  private Map<String, String> environment = Map.of();

  @BeforeEach
  void start() throws IOException {
    service = new GoogleTokenService();
  }

  private GcsCredentials credentials(String blob) {
    return new GcsCredentials(
        GCS.newBuilder().setCredentialsBlob(blob).build(), false, service.transport(), environment);
  }

  @Test
  void aWorkloadExchangesItsCurrentToken(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("token"), "first");
    configureMachine(directory, service.externalAccount(file));
    GcsCredentials credentials = credentials(service.externalAccount(file));
    assertThat(credentials.authorization(false)).isEqualTo("Bearer " + TOKEN + 1);
    assertThat(credentials.authorization(false)).isEqualTo("Bearer " + TOKEN + 1);
    Files.writeString(file, "rotated");
    assertThat(credentials.authorization(true)).isEqualTo("Bearer " + TOKEN + 2);
    assertThat(service.requests().getFirst()).contains("subject_token=first", "cloud-platform");
    assertThat(service.requests().getLast()).contains("subject_token=rotated");
    assertThat(credentials.redact("bad " + TOKEN + 2)).isEqualTo("bad xxxxxx");
  }

  private void configureMachine(Path directory, String json) throws IOException {
    Path file = Files.writeString(directory.resolve("own.json"), json);
    environment = Map.of("GOOGLE_APPLICATION_CREDENTIALS", file.toString());
  }

  @Test
  void aCallerCannotChooseTheCredentialSource(@TempDir Path directory) throws IOException {
    String external = service.externalAccount(Files.writeString(directory.resolve("other"), "x"));
    String nested =
        "{\"type\": \"impersonated_service_account\", \"source_credentials\": " + external + "}";
    assertThatThrownBy(() -> credentials(external)).hasMessageContaining("accepted only if");

    configureMachine(directory, service.externalAccount(directory.resolve("token")));
    assertThatThrownBy(() -> credentials(external)).hasMessageContaining("accepted only if");
    assertThatThrownBy(() -> credentials(nested)).hasMessageContaining("accepted only if");
    assertThat(service.requests()).isEmpty();
  }

  @Test
  void rejectedKeyErrorDoesNotLeakTheAssertion() throws Exception {
    GcsCredentials credentials = credentials(service.serviceAccount());
    service.rejectRequests();
    Throwable failure = catchThrowable(() -> credentials.authorization(false));
    assertThat(failure).hasMessageContainingAll("PermissionDenied", "invalid_grant");
    assertThat(service.requests().getFirst()).contains("assertion=eyJ");
    assertThat(stackTrace(failure)).doesNotContain("eyJ");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "TOPSECRET",
        "{\"type\": \"TOPSECRET\"}",
        "{\"type\": \"service_account\", \"private_key\": \"TOPSECRET\"}",
        "{\"type\": \"authorized_user\", \"refresh_token\": \"TOPSECRET",
      })
  void malformedCredentialsAreNotQuoted(String blob) {
    assertThatThrownBy(() -> credentials(blob))
        .hasMessageContaining("invalid GCS credentials")
        .hasMessageNotContaining("TOPSECRET")
        .hasNoCause();
  }
}
