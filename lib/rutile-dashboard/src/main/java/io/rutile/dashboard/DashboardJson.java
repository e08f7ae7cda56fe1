package io.rutile.dashboard;

import io.rutile.rpc.http.HttpResponse;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/**
 * The dashboard's records as JSON, with snake_case names. Unknown fields are ignored, because
 * servers of different releases exchange these documents during a rolling upgrade. Stateless.
 */
public final class DashboardJson {
  private static final JsonMapper MAPPER =
      JsonMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .build();

  private DashboardJson() {}

  public static byte[] write(Object value) {
    return MAPPER.writeValueAsBytes(value);
  }

  /** Parses a document. Returns empty if it is not valid JSON of that type. */
  public static <T> Optional<T> read(byte[] json, Class<T> type) {
    try {
      return Optional.ofNullable(MAPPER.readValue(json, type));
    } catch (JacksonException e) {
      return Optional.empty();
    }
  }

  public static HttpResponse response(Object value) {
    return HttpResponse.bytes(200, "application/json; charset=utf-8", write(value));
  }
}
