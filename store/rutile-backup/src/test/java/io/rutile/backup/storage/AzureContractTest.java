package io.rutile.backup.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.BlobServiceClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.BlobServiceVersion;
import com.azure.storage.blob.models.AccessTier;
import com.azure.storage.common.StorageSharedKeyCredential;
import com.azure.storage.common.sas.AccountSasPermission;
import com.azure.storage.common.sas.AccountSasResourceType;
import com.azure.storage.common.sas.AccountSasService;
import com.azure.storage.common.sas.AccountSasSignatureValues;
import io.rutile.backup.storage.FaultyProxy.Fault;
import io.rutile.base.testing.Emulator;
import io.rutile.proto.backup.StorageBackend;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The storage contract on Azurite. It uses a SAS, whose signature does not cover the page size that
 * the proxy adds.
 */
@Tag("night")
class AzureContractTest extends RemoteStorageContract {
  private static final String ACCOUNT = Emulator.AZURE_ACCOUNT;
  private static final String KEY = Emulator.AZURE_KEY;

  @AutoClose private static Emulator azurite;
  @AutoClose private static FaultyProxy proxy;
  private static BlobServiceClient service;
  private static BlobContainerClient container;
  private static String sas;

  @BeforeAll
  static void start(@TempDir Path home) throws Exception {
    azurite = Emulator.azurite(home);
    service =
        new BlobServiceClientBuilder()
            .endpoint(azurite.url() + "/" + ACCOUNT)
            .credential(new StorageSharedKeyCredential(ACCOUNT, KEY))
            .serviceVersion(BlobServiceVersion.V2023_11_03)
            .buildClient();
    container = service.createBlobContainer("backups");
    sas = sas(2999);
    proxy =
        new FaultyProxy(
            azurite.port(),
            target -> target.contains("comp=list") ? target + "&maxresults=" + PAGE_SIZE : target);
  }

  private static String sas(int expiryYear) {
    return service.generateAccountSas(
        new AccountSasSignatureValues(
            OffsetDateTime.of(expiryYear, 1, 1, 0, 0, 0, 0, ZoneOffset.UTC),
            AccountSasPermission.parse("rwdl"),
            AccountSasService.parse("b"),
            AccountSasResourceType.parse("co")));
  }

  private static String sasOption(String token) {
    return "sas-token=" + URLEncoder.encode(token, StandardCharsets.UTF_8);
  }

  private static StorageBackend backendAt(String path, String options) {
    String endpoint = proxy.url() + "/" + ACCOUNT;
    return StorageUrl.parse(
        "azure://" + path + "?account-name=" + ACCOUNT + "&endpoint=" + endpoint + "&" + options,
        Map.of());
  }

  @Override
  StorageBackend backend(String prefix) {
    return backendAt("backups/" + prefix, sasOption(sas));
  }

  @Override
  StorageBackend missingBackend() {
    return backendAt("missing", sasOption("?" + sas));
  }

  @Override
  FaultyProxy proxy() {
    return proxy;
  }

  private static Fault error(int status, String code, String message) {
    return new Fault.Response(
        status,
        "Content-Type: application/xml\r\nx-ms-error-code: " + code + "\r\n",
        "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>");
  }

  @Override
  Fault throttled() {
    return error(503, "ServerBusy", "Too many requests");
  }

  @Override
  Fault expired() {
    return error(403, "AuthenticationFailed", secret() + " has expired");
  }

  @Override
  String secret() {
    return sas.replaceFirst(".*sig=([^&]+).*", "$1");
  }

  @Test
  void uploadsWithAnAccountKeyUseTheAccessTier() throws Exception {
    try (ObjectStorage cool =
        Storages.open(backendAt("backups/cool", "access-tier=cool&account-key=" + KEY))) {
      cool.write("a b+é", new byte[1]);
      cool.write("large", file(randomBytes(LARGE_BYTES)));
      assertThat(cool.read("a b+é")).hasSize(1);
    }
    for (String name : new String[] {"cool/a b+é", "cool/large"}) {
      assertThat(container.getBlobClient(name).getProperties().getAccessTier())
          .isEqualTo(AccessTier.COOL);
    }
  }

  @Test
  void theServerRejectsAWrongKeyAndAnExpiredSas() {
    for (String option : new String[] {"account-key=d3Jvbmc=", sasOption(sas(2001))}) {
      try (ObjectStorage rejected = Storages.open(backendAt("backups", option))) {
        assertThatThrownBy(() -> rejected.exists("meta"))
            .hasMessageContainingAll("PermissionDenied", "403");
      }
    }
  }

  @Test
  void missingContainerIsNotReportedAsMissingBlob() {
    try (ObjectStorage missing = Storages.open(missingBackend())) {
      assertThatThrownBy(() -> missing.exists("meta")).hasMessageContaining("ContainerNotFound");
    }
  }

  @Test
  void aFailureAfterTheFirstBlockEndsTheStreamWithAnError() {
    storage.write("sst", randomBytes(LARGE_BYTES));
    proxy.inject(1, Integer.MAX_VALUE, expired());
    assertThatThrownBy(() -> drain(storage.read("sst", 0)))
        .hasMessageContaining("expired")
        .satisfies(failure -> assertThat(stackTrace(failure)).doesNotContain(secret()));
  }

  @Test
  void directoriesAreNotListed() {
    try (ObjectStorage tree = Storages.open(backend("tree"))) {
      tree.write("v1", new byte[0]);
      tree.write("v1/log", new byte[0]);
      container.getBlobClient("tree/v1").setMetadata(Map.of("hdi_isfolder", "true"));
      assertThat(tree.list("")).containsExactly("v1/log");
    }
  }
}
