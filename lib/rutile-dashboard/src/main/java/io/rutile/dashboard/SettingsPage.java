package io.rutile.dashboard;

import io.rutile.base.config.ConfigItem;
import io.rutile.rpc.http.HttpResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Renders a running server's settings and their descriptions as JSON. Stateless. */
public final class SettingsPage {
  private SettingsPage() {}

  /**
   * @param values the current values by key; a setting without one is omitted
   * @param defaults the values that a server without a configuration would have
   */
  public static HttpResponse of(
      List<ConfigItem> items,
      Map<String, ? extends @Nullable Object> values,
      Map<String, ? extends @Nullable Object> defaults) {
    List<Object> settings = new ArrayList<>();
    for (ConfigItem item : items) {
      Object value = values.get(item.key());
      if (value != null) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("key", item.key());
        json.put("value", toDisplayString(value));
        json.put(
            "default",
            item.defaultValue() == null ? null : toDisplayString(defaults.get(item.key())));
        json.put("about", item.about());
        json.put("allowed", item.allowed());
        json.put("online", item.online());
        settings.add(json);
      }
    }
    return HttpResponse.json(settings);
  }

  private static String toDisplayString(@Nullable Object value) {
    String text = value == null ? "" : String.valueOf(value);
    return text.isEmpty() || text.equals("[]") || text.equals("{}") ? "–" : text;
  }
}
