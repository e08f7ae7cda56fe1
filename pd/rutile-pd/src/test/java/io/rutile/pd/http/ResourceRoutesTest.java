package io.rutile.pd.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.PdHarness;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests resource groups and controller settings over HTTP, as pd-ctl and operators use them. */
class ResourceRoutesTest {
  private static final String CONFIG = "/resource-manager/api/v1/config";

  @TempDir static Path directory;
  private static PdHarness pd;

  @BeforeAll
  static void start() {
    pd = new PdHarness(directory);
    pd.bootstrap(1);
  }

  @AfterAll
  static void stop() {
    pd.close();
  }

  private static void assertResponse(
      String method, String path, String body, int status, String expectedText) {
    HttpResponse<String> response = pd.send(method, CONFIG + path, body);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    assertThat(response.body()).contains(expectedText);
  }

  @Test
  void aGroupIsCreatedModifiedAndDeleted() {
    String group =
        """
        {"name":"batch","mode":1,"priority":1,
         "r_u_settings":{"r_u":{"settings":{"fill_rate":2000,"burst_limit":-1}}},
         "background_settings":{"job_types":["br","ddl"],"utilization_limit":30},
         "runaway_settings":{"rule":{"exec_elapsed_time_ms":5000},"action":2,
           "watch":{"lasting_duration_ms":60000,"type":2}}}\
        """;
    assertResponse("PUT", "/group", group, 404, "does not exist");
    assertResponse("POST", "/group", group, 200, "Success!");
    JsonNode created = pd.get(CONFIG + "/group/batch");
    assertThat(created).isEqualTo(pd.get(CONFIG + "/groups").get(0));
    assertThat(created.toString().replace(" ", ""))
        .isEqualTo(
            """
            {"name":"batch","mode":1,
            "r_u_settings":{"r_u":{"settings":{"fill_rate":2000,"burst_limit":-1}}},
            "priority":1,
            "runaway_settings":{"rule":{"exec_elapsed_time_ms":5000},"action":2,
            "watch":{"lasting_duration_ms":60000,"type":2}},
            "background_settings":{"job_types":["br","ddl"],"utilization_limit":30}}\
            """
                .replace("\n", ""));

    assertResponse("PUT", "/group", "{\"name\":\"batch\",\"mode\":1,\"priority\":16}", 200, "Succ");
    assertThat(pd.get(CONFIG + "/group/batch").get("priority").asInt()).isEqualTo(16);
    assertResponse("DELETE", "/group/batch", "", 200, "Success!");
    assertResponse("GET", "/group/batch", "", 404, "the batch resource group does not exist");
    assertResponse("DELETE", "/group/default", "", 400, "cannot delete reserved group");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{}                                    | name is missing",
        "{\"name\":\"a\",\"mode\":9}           | mode cannot be 9",
        "{\"name\":\"a\",\"priority\":17}      | invalid group settings",
        "{\"name\":\"a\",\"r_u_settings\":1}   | r_u_settings is not an object",
        "[]                                    | the body is not a JSON object"
      })
  void anInvalidGroupIsRejected(String body, String expectedText) {
    assertResponse("POST", "/group", body, 400, expectedText);
  }

  @Test
  void controllerSettingsCanBeChanged() {
    JsonNode before = pd.get(CONFIG + "/controller");
    assertThat(before.get("request-unit").get("read-base-cost").asDouble()).isEqualTo(0.125);
    assertThat(before.get("ltb-max-wait-duration").asString()).isEqualTo("30s");

    assertResponse("POST", "/controller", "{\"read-base-cost\": 2}", 200, "Success!");
    assertResponse("POST", "/controller", "{\"request-unit.write-base-cost\": 3}", 200, "Success!");
    assertResponse("POST", "/controller", "{\"ltb-max-wait-duration\": \"90s\"}", 200, "Success!");
    assertResponse(
        "POST", "/controller", "{\"enable-controller-trace-log\": \"true\"}", 200, "Success!");

    JsonNode after = pd.get(CONFIG + "/controller");
    assertThat(after.get("request-unit").get("read-base-cost").asDouble()).isEqualTo(2);
    assertThat(after.get("request-unit").get("write-base-cost").asDouble()).isEqualTo(3);
    assertThat(after.get("request-unit").get("read-cpu-ms-cost"))
        .isEqualTo(before.get("request-unit").get("read-cpu-ms-cost"));
    assertThat(after.get("ltb-max-wait-duration").asString()).isEqualTo("1m30s");
    assertThat(after.get("enable-controller-trace-log").asString()).isEqualTo("true");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"no-such-thing\": 1}                     | config item no-such-thing not found",
        "{\"request-unit\": 1}                      | config item request-unit not found",
        "{\"read-base-cost\": \"much\"}             | must be a non-negative number",
        "{\"write-base-cost\": -1}                  | must be a non-negative number",
        "{\"degraded-mode-wait-duration\": \"x\"}   | degraded-mode-wait-duration",
        "{\"enable-controller-trace-log\": \"no\"}  | must be true or false"
      })
  void invalidControllerSettingIsRejected(String body, String expectedText) {
    JsonNode before = pd.get(CONFIG + "/controller");
    assertResponse("POST", "/controller", body, 400, expectedText);
    assertThat(pd.get(CONFIG + "/controller")).isEqualTo(before);
  }
}
