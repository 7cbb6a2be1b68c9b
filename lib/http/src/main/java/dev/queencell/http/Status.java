package dev.queencell.http;

/** Constants and range checks for the HTTP status codes that the proxy acts on. */
public final class Status {
  public static final int OK = 200;
  public static final int NO_CONTENT = 204;

  private Status() {}

  public static boolean isSuccess(int status) {
    return status / 100 == 2;
  }

  public static boolean isClientError(int status) {
    return status / 100 == 4;
  }
}
