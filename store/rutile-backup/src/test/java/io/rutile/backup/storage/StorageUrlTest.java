package io.rutile.backup.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.proto.backup.AzureBlobStorage;
import io.rutile.proto.backup.GCS;
import io.rutile.proto.backup.S3;
import io.rutile.proto.backup.StorageBackend;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Storage URLs are parsed as BR parses them. Nothing here opens a storage. */
class StorageUrlTest {
  private static S3 s3(String url) {
    return StorageUrl.parse(url, Map.of()).getS3();
  }

  @ParameterizedTest
  @CsvSource({
    "s3://my_bucket/p, my_bucket, p",
    "S3://b//with space/é/, b, with space/é",
    "s3://b/a+b%20c%2Fd#fragment, b, a+b c/d",
    "s3://user:password@b, b, ''",
    "s3://1.b-2?region=r, 1.b-2, ''",
    "s3://b/{x}[y]|z, b, {x}[y]|z",
  })
  void splitsBucketAndPrefix(String url, String bucket, String prefix) {
    assertThat(s3(url).getBucket()).isEqualTo(bucket);
    assertThat(s3(url).getPrefix()).isEqualTo(prefix);
  }

  @ParameterizedTest
  @CsvSource({
    "local:///a b/c+d, /a b/c+d",
    "file:/a%20b?ignored=1, /a b",
    "/a b/100%#?, /a b/100%#?",
    "/a/b://c, /a/b:/c",
    "daily-12:00, daily-12:00",
  })
  void readsLocalPaths(String url, String path) {
    assertThat(StorageUrl.parse(url, Map.of()).getLocal().getPath())
        .isEqualTo(Path.of(path).toAbsolutePath().toString());
  }

  @ParameterizedTest
  @CsvSource({
    "'', true",
    "endpoint=http://h:9000&provider=minio, true",
    "endpoint=http://h:9000&provider=ceph, true",
    "endpoint=http://h&provider=alibaba&force-path-style=true, false",
    "provider=netease, false",
    "provider=tencent, false",
    "provider=aws, false",
    "endpoint=https://s3.eu-west-1.amazonaws.com, false",
    "role-arn=r, false",
    "use-accelerate-endpoint=1, false",
    "provider=aws&force-path-style=1, true",
    "provider=aws&force_path_style=T, true",
    "provider=aws&force-path-style=maybe, true",
    "force-path-style=0, false",
    "Force_Path_Style=f, false",
    "force-path-style=False&force-path-style=true, false",
  })
  void choosesTheAddressingStyle(String query, boolean pathStyle) {
    assertThat(s3("s3://b/p?" + query).getForcePathStyle()).isEqualTo(pathStyle);
  }

  @Test
  void readsOptions() {
    S3 s3 =
        s3(
            "s3://b?ACCESS_KEY=a&&secret-access-key=x+y/z=%26&foo=bar&endpoint=http://h/&provider=ceph");
    assertThat(s3.getAccessKey()).isEqualTo("a");
    assertThat(s3.getSecretAccessKey()).isEqualTo("x+y/z=&");
    assertThat(s3.getEndpoint()).isEqualTo("http://h");
    assertThat(s3.getProvider()).isEqualTo("ceph");
  }

  @Test
  void missingOptionsComeFromTheEnvironment() {
    Map<String, String> environment =
        Map.of("AWS_ACCESS_KEY_ID", "a", "AWS_SECRET_ACCESS_KEY", "s", "AWS_REGION", "r");
    S3 s3 = StorageUrl.parse("s3://b", environment).getS3();
    assertThat(s3.getSecretAccessKey()).isEqualTo("s");
    assertThat(s3.getRegion()).isEqualTo("r");
    assertThat(StorageUrl.parse("s3://b?profile=p", environment).getS3().getAccessKey()).isEmpty();
  }

  @Test
  void aTaskDoesNotKeepTemporaryCredentialsFromTheEnvironment() {
    Map<String, String> environment =
        new HashMap<>(Map.of("AWS_ACCESS_KEY_ID", "a", "AWS_SECRET_ACCESS_KEY", "s"));
    assertThat(StorageUrl.parseForTask("s3://b", environment).getS3().getAccessKey())
        .isEqualTo("a");
    environment.put("AWS_SESSION_TOKEN", "t");
    assertThat(StorageUrl.parseForTask("s3://b", environment).getS3()).isEqualTo(s3("s3://b"));
  }

  @Test
  void rolesOfOtherCloudsAreRejected() {
    assertThatThrownBy(() -> s3("oss://b?region=r&role-arn=r")).hasMessageContaining("role-arn");
    assertThatThrownBy(() -> s3("ks3://b?endpoint=http://h&role-arn=r"))
        .hasMessageContaining("role-arn");
  }

  @Test
  void ossHasAnEndpointPerRegion() {
    S3 oss = s3("oss://b/p?region=cn-beijing");
    assertThat(oss.getProvider()).isEqualTo("oss-sdk");
    assertThat(S3Endpoint.resolve(oss)).hasValue(URI.create("https://oss-cn-beijing.aliyuncs.com"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"gcs", "gs"})
  void aGcsUrlCarriesTheContentOfItsCredentialsFile(String scheme, @TempDir Path directory)
      throws IOException {
    Path named = Files.writeString(directory.resolve("named"), "from the URL");
    Path ambient = Files.writeString(directory.resolve("ambient"), "from the environment");
    Map<String, String> environment = Map.of("GOOGLE_APPLICATION_CREDENTIALS", ambient.toString());
    String url =
        scheme + "://b/p/q/?storage_class=COLDLINE&predefined-acl=private&endpoint=http://h";
    StorageBackend backend = StorageUrl.parse(url + "&credentials-file=" + named, environment);
    assertThat(backend.getGcs())
        .isEqualTo(
            GCS.newBuilder()
                .setBucket("b")
                .setPrefix("p/q")
                .setEndpoint("http://h")
                .setStorageClass("COLDLINE")
                .setPredefinedAcl("private")
                .setCredentialsBlob("from the URL")
                .build());
    assertThat(StorageUrl.describe(backend)).isEqualTo("gcs://b/p/q");
    assertThat(StorageUrl.parse(url, environment).getGcs().getCredentialsBlob())
        .isEqualTo("from the environment");
  }

  @ParameterizedTest
  @ValueSource(strings = {"azure", "azblob"})
  void readsAzureOptions(String scheme) {
    String url = scheme + "://c/p/?account-name=a&sas-token=sv%3D1%26sig%3Dx%252B&access-tier=Cool";
    StorageBackend backend = StorageUrl.parse(url, Map.of("AZURE_STORAGE_KEY", "a2V5"));
    assertThat(backend.getAzureBlobStorage())
        .isEqualTo(
            AzureBlobStorage.newBuilder()
                .setBucket("c")
                .setPrefix("p")
                .setAccountName("a")
                .setAccessSig("sv=1&sig=x%2B")
                .setStorageClass("Cool")
                .build());
    assertThat(StorageUrl.describe(backend)).isEqualTo("azure://c/p");
  }

  @Test
  void anAzureKeyFromTheEnvironmentIsSentUnlessThereIsAServicePrincipal() {
    Map<String, String> environment =
        new HashMap<>(Map.of("AZURE_STORAGE_ACCOUNT", "a", "AZURE_STORAGE_KEY", "a2V5"));
    AzureBlobStorage azure = StorageUrl.parse("azure://c", environment).getAzureBlobStorage();
    assertThat(azure.getAccountName()).isEqualTo("a");
    assertThat(azure.getSharedKey()).isEqualTo("a2V5");
    environment.putAll(
        Map.of("AZURE_TENANT_ID", "t", "AZURE_CLIENT_ID", "c", "AZURE_CLIENT_SECRET", "s"));
    assertThat(StorageUrl.parse("azure://c", environment).getAzureBlobStorage())
        .isEqualTo(azure.toBuilder().clearSharedKey().build());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "local://",
        "s3:///p?access-key=a&secret-access-key=TOPSECRET",
        "s3:/b?access-key=a&secret-access-key=TOPSECRET",
        "s3//b?access-key=a&secret-access-key=TOPSECRET",
        " s3://b?access-key=a&secret-access-key=TOPSECRET",
        "s3://b c/p?access-key=a&secret-access-key=TOPSECRET",
        "s3://b/100%?access-key=a&secret-access-key=TOPSECRET",
        "s3://b?access-key=a&secret-access-key=%TOPSECRET",
        "s3://b?access-key=a&session-token=TOP\nSECRET",
        "s3://b?secret-access-key=TOPSECRET",
        "s3://b?access-key=TOPSECRET",
        "s3://b?endpont=http://h&access-key=a&secret-access-key=TOPSECRET",
        "s3://b?endpoint=a:TOPSECRET@h",
        "s3://a:TOPSECRET/x@b/p",
        "oss://b?access-key=a&secret-access-key=TOPSECRET",
        "hdfs://b?account-key=TOPSECRET",
        "azure://b?account-key=TOPSECRET",
        "azure//b?account-name=a&account-key=TOPSECRET",
        "azure://?account-name=a&account-key=TOPSECRET",
        "azure://b?account-name=a&account-key=TOP.SECRET",
        "azure://b?account-name=h/TOPSECRET",
        "azure://b?account-name=a&acount-key=TOPSECRET",
        "azure://b?account-name=a&sas-token=sv=1&sig=TOPSECRET",
        "azure://b?account-name=a&encryption-key=TOPSECRET",
        "azure://b?account-name=a&encryption-scope=TOPSECRET&access-tier=Cool",
        "gcs://b?credentials-file={\"private_key\":\"TOPSECRET\"}",
        "gcs://b?endpoint=a:TOPSECRET@h",
      })
  void rejectsWithoutQuotingSecrets(String url) {
    assertThatThrownBy(() -> StorageUrl.parse(url, Map.of()))
        .isInstanceOf(StorageException.class)
        .hasNoCause()
        .hasMessageNotContaining("TOP");
  }

  @Test
  void describesWithoutOptions() {
    assertThat(
            StorageUrl.describe(
                StorageUrl.parse("s3://u:p@b/x?access-key=a&secret-access-key=s", Map.of())))
        .isEqualTo("s3://b/x");
  }
}
