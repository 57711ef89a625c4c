"""Starts Chromium for the tests of the HTML report."""

import os

# See: https://www.w3.org/TR/webdriver/#keyboard-actions
ARROW_UP, ARROW_DOWN = "\ue013", "\ue015"


def start():
    """Returns a headless browser that logs its console and requests. The caller must quit it."""
    from selenium import webdriver

    options = webdriver.ChromeOptions()
    options.binary_location = "/usr/bin/chromium"
    for argument in ("headless", "disable-gpu", "disable-dev-shm-usage", "disable-sync",
                     "disable-background-networking", "disable-component-update",
                     # Chromium does not start as root otherwise.
                     *(["no-sandbox"] if os.geteuid() == 0 else [])):
        options.add_argument(f"--{argument}")
    options.set_capability("goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
    return webdriver.Chrome(
        service=webdriver.chrome.service.Service("/usr/bin/chromedriver"), options=options)


def page_width(browser, width):
    """Resizes the window to `width` pixels, and returns the width that the page needs."""
    browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {
        "width": width, "height": 800, "deviceScaleFactor": 1, "mobile": width < 500})
    return browser.execute_script("return document.documentElement.scrollWidth")


def load_cpu_seconds(browser):
    """Reloads the page, and returns the CPU time of its main thread: parsing, scripts and layout.

    Unlike the elapsed time, this does not depend on what else the machine runs.
    """
    browser.execute_cdp_cmd("Performance.enable", {"timeDomain": "threadTicks"})
    browser.refresh()
    metrics = browser.execute_cdp_cmd("Performance.getMetrics", {})["metrics"]
    browser.execute_cdp_cmd("Performance.disable", {})
    return next(one["value"] for one in metrics if one["name"] == "TaskDuration")


def matrix_cell(browser, write, fault):
    """Returns the button in a cell of the matrix."""
    return browser.find_element("css selector", f'#matrix [aria-label^="{write}, {fault}:"]')


def shows_step_with_panes(browser):
    """Returns whether the selected step and the heading of its first pane are both in sight."""
    return browser.execute_script("""
        return ['[aria-selected=true]', '.panes h3'].every(selector => {
          const element = document.querySelector(selector), box = element.getBoundingClientRect();
          return element.contains(document.elementFromPoint(box.left + 9, box.bottom - 9));
        })""")
