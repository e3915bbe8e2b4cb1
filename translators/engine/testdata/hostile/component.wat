;; reason: link
(component)
