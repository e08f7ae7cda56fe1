package io.rutile.pd.http;

import io.rutile.pd.member.DrStateFile;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.io.IOException;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * The route with which TiKV's PD leader distributes the DR state file. Rutile's members maintain
 * that file themselves, but tools may still replace it. Only that file is accepted, and only as
 * JSON.
 */
public final class PersistFileRoutes {
  private final DrStateFile drState;

  public PersistFileRoutes(DrStateFile drState) {
    this.drState = drState;
  }

  public void addTo(Router router) {
    router.post("/pd/api/v1/admin/persist-file/{file_name}", this::persist);
  }

  private HttpResponse persist(HttpRequest request) {
    if (!isJson(request.body())) {
      return HttpResponse.text(400, "body should be json format");
    }
    if (!request.pathParameter("file_name").equals(DrStateFile.NAME)) {
      return HttpResponse.text(500, "Invalid file name");
    }
    try {
      drState.replace(request.body());
      return HttpResponse.text(200, "");
    } catch (IOException e) {
      return HttpResponse.text(500, e.toString());
    }
  }

  private static boolean isJson(byte[] body) {
    try {
      return !JsonMapper.shared().readTree(body).isMissingNode();
    } catch (JacksonException e) {
      return false;
    }
  }
}
